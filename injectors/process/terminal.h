/* A standard output that looks like a terminal, so that C's stdio, Python, Ruby and Perl write each line at once. */
#ifndef TC_PROCESS_TERMINAL_H
#define TC_PROCESS_TERMINAL_H

#include <stdbool.h>

/* The permissions of a pipe that a scheduler is to present as a terminal. A real one passes its bytes on in a thread of
 * the kernel, at a time that no scheduler controls. */
#define TC_TERMINAL_PIPE_MODE 0620

/* As pipe2 with O_CLOEXEC: ends[1] is a pseudo-terminal that changes no byte, and ends[0] reads it. Reading fails with
 * EIO in place of the end of file. With `is_scheduled` it is a pipe with the permissions above; on a machine without
 * pseudo-terminals, a plain pipe. 0, or -1 with errno. */
int tc_terminal_open(int ends[static 2], bool is_scheduled);

/* From now on, statically linked programs of this process and its descendants are told that their standard streams are
 * no terminals. Those are Go's above all, which never buffer, and which may choose another format of their log for a
 * terminal. A static glibc recognises a terminal by its device number. Does nothing without seccomp, or without
 * CAP_SYS_ADMIN in the caller's user namespace. */
void tc_terminal_hide_from_static(void);

#endif
