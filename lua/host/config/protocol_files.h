/* The protocol files that a process has read. It keeps each of them until it ends. */
#ifndef TC_CONFIG_PROTOCOL_FILES_H
#define TC_CONFIG_PROTOCOL_FILES_H

/* For a fork that is to read the files anew, and must not meet the names of those that its parent has read. */
void tc_protocol_files_forget(void);

#endif
