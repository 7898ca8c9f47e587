/* Parts of JUnit files, shared by those of runs, hunts and gates. Texts are escaped. */
#ifndef TC_JUNIT_H
#define TC_JUNIT_H

#include "buf.h"
#include "proxy/base/error.h"

struct tc_junit_sums {
    unsigned tests, failures, errors, skipped;
    double seconds;
};

/* Makes the folder of the file that --junit names (NULL: none), so that a mistake shows before the first run.
 * TC_EUSAGE: the file could not be written; TC_EIO. */
int tc_junit_prepare(const char *path, struct tc_error *err);

/* Adds ` name="value"`. */
void tc_junit_attribute(struct tc_buf *out, const char *name, const char *value);
/* Adds the sums as attributes. */
void tc_junit_add_sums(struct tc_buf *out, const struct tc_junit_sums *sums);
/* Adds a line of a failure's text, `label` and then `text`; nothing if the text is "" or NULL. */
void tc_junit_line(struct tc_buf *out, const char *label, const char *text);

#endif
