/* The program's output. It contains texts of scripts, logs and nodes, so standard output and standard error reach a
 * terminal only through this filter, which replaces control characters other than line end and tab. */
#ifndef TC_SCREEN_H
#define TC_SCREEN_H

#include <stdbool.h>

/* Call before anything is printed: stdout and stderr pass through the filter from then on. If the reader is gone (a
 * closed pipe or terminal), the program continues without output. SIGPIPE is ignored for this. */
void tc_screen_open(void);

/* For GitHub Actions: from now on no text, such as a replica's last output, is read as a workflow command. */
void tc_screen_hide_commands(void);

/* Prints turncoat's own workflow commands, which are whole lines. */
void tc_screen_commands(const char *text);

/* Whether standard output still has a reader, as far as is known. */
bool tc_screen_is_read(void);

/* Prints a coloured text unchanged: texts quoted in it were escaped before (TC_ESCAPE_TERMINAL). NULL counts as "". */
void tc_screen_painted(const char *text);

/* Shows a line on the terminal, cut to its width, until other text is printed. "": none. */
void tc_screen_progress(const char *line);

#endif
