/* The error with which a command ends. A user reads it on standard error. A gate, probe or sweep that started the
 * command reads it from a record at the head of the file that collects the command's output, so that it need not tell
 * errors from warnings by their words. */
#ifndef TC_FAILURE_H
#define TC_FAILURE_H

#include "buf.h"

#include "proxy/base/error.h"

/* Prints the error to standard error. If that is a file of tc_failure_open, the error also replaces its record. */
void tc_failure_print(const char *text);

/* Takes the last error that was printed, and forgets it; "" if there is none. */
void tc_failure_take(char text[static TC_ERROR_TEXT_MAX]);

/* Makes a file in memory for the output of a command. Returns its descriptor, which is close-on-exec and which the
 * caller closes, or -1 with errno. */
int tc_failure_open(void);

/* Reads the recorded error of such a file, with all its lines; "" if there is none. */
void tc_failure_read(int fd, char text[static TC_ERROR_TEXT_MAX]);

/* Appends all the output in such a file. */
void tc_failure_read_output(int fd, struct tc_buf *out);
/* Reads the last line of the output, or the end of a longer one; "" if there is none. It may explain the end of a
 * command that recorded no error, such as one that the dynamic loader refused. */
void tc_failure_read_last_line(int fd, char text[static TC_ERROR_TEXT_MAX]);

#endif
