/* Finds the manual, for 'turncoat help'. */
#ifndef TC_CLI_MANUAL_H
#define TC_CLI_MANUAL_H

/* The folder with the manual's first page, with a slash at its end: in the installation, or in the
 * sources. "" if neither is found beside the library. Static. */
const char *tc_manual_folder(void);

#endif
