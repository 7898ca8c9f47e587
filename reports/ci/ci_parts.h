/* Shared by the files of this folder. */
#ifndef TC_CI_PARTS_H
#define TC_CI_PARTS_H

#include "ci.h"

/* github.c: adds the annotations, a line for each, in the form of workflow commands. */
void tc_ci_annotations(const struct tc_ci *ci, struct tc_buf *out);
/* Adds one annotation. It stands at `line` of `file` (0: none) if that is a file of the repository; "": none. */
void tc_ci_annotate(struct tc_buf *out, enum tc_ci_weight weight, const char *title, const char *file, unsigned line,
                    const char *text);

/* markdown.c: adds the summary of a step. */
void tc_ci_markdown(const struct tc_ci *ci, const char *command, const char *name, struct tc_buf *out);

/* The case of the gravest finding, else the first case of the greatest weight; NULL if there are no cases. */
const json_t *tc_ci_worst(const struct tc_ci *ci);
enum tc_ci_weight tc_ci_weight(const json_t *item);

#endif
