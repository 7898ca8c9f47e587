/* The suspects of a run in its directory: windows.csv, with labels for which replicas were traitors, and the member
 * `suspects` of result.json. The labels come from the attack's decisions, which the detector never sees. */
#ifndef TC_LABELS_H
#define TC_LABELS_H

#include "oracles/suspects/suspects.h"
#include "reports/buf.h"

#include <jansson.h>

#define TC_LABELS_FILE "windows.csv"

/* All is borrowed until the labels are freed. */
struct tc_labels_config {
    const char *dir;
    const char *name, *attack; /* the case, and the attack or ""; both are copied */
    uint64_t seed;
    const struct tc_nodeset *traitors; /* it may grow during the run; NULL: they are not known, and so are the labels */
};

struct tc_labels;

/* The file is made with the first window. NULL if out of memory. */
struct tc_labels *tc_labels_new(const struct tc_labels_config *config);
void tc_labels_free(struct tc_labels *l);

/* Takes every window, and every decision of the attack. A decision is reported when its fault ends: it labels one of
 * the last 64 windows, or one to come. */
void tc_labels_add(struct tc_labels *l, const struct tc_suspects_window *window);
void tc_labels_decide(struct tc_labels *l, const struct tc_decision *decision);

/* Ends the file, and returns the member of result.json, which is valid until the labels are freed; NULL if out of
 * memory. If the file is not complete, its `incomplete` says why. */
json_t *tc_labels_finish(struct tc_labels *l, const struct tc_suspects *suspects);

/* Add the columns that a detector may see, from `window` to the last feature: their names, and their values. */
void tc_labels_add_names(struct tc_buf *out);
void tc_labels_add_values(struct tc_buf *out, uint64_t window, double begin_s, double end_s, uint32_t replica,
                          const struct tc_features *features);

#endif
