/* A *trial* is one run of a finding's own attack. Trials show how often a new finding repeats, whether the base build
 * has it, and whether a known one is fixed. 'turncoat help known' explains their numbers. All this is pure. */
#ifndef TC_RUNNER_RATES_H
#define TC_RUNNER_RATES_H

#include "reports/findings/found.h"

enum tc_build { TC_BUILD_OWN, TC_BUILD_BASE, TC_BUILDS };

/* The trials on one build. Those that are in none of the last three counts had no verdict. */
struct tc_trial_counts {
    uint32_t runs;
    uint32_t shown;  /* the finding appeared */
    uint32_t passed; /* it did not, although it could have */
    uint32_t masked; /* only other findings did, which may have ended the run early */
};

/* Set the members down to `passes_asked`, and zero the others. */
struct tc_finding_rates {
    bool is_committed, is_fixed; /* it has a file of the user's, and that says `fixed` */
    bool is_single;              /* the only question is whether this finding is there */
    bool has_base;               /* its attack can be tried on a base build */
    bool is_seen;                /* in any run of this build */
    struct tc_rate stated;       /* by its file */
    uint32_t passes_asked;       /* to call it absent; 0: as many as its rate needs */
    struct tc_trial_counts counts[TC_BUILDS];
    double seconds;                /* of all trials */
    char doubt[TC_ERROR_TEXT_MAX]; /* why the first trial without a verdict had none */
};

/* Counts a trial by its outcomes (proxy/runner/sources/outcome.h). The cause counts only after a mix of faults that
 * `needs` covers, unless that is 0. Returns the outcome that is the first to explain the finding's state, or NULL. */
const json_t *tc_rates_count_trial(struct tc_finding_rates *rates, enum tc_build build, const json_t *outcomes,
                                   const char *cause, tc_mixes needs);

/* How many trials must pass before the finding counts as absent; 0: it is too rare for that, or was not measured. */
uint32_t tc_rates_count_needed(const struct tc_finding_rates *rates);
bool tc_rates_needs_trial(const struct tc_finding_rates *rates, enum tc_build build);
/* How many trials to make next. They are all needed if they pass, and can run side by side. */
uint32_t tc_rates_count_next(const struct tc_finding_rates *rates, enum tc_build build);

bool tc_rates_is_absent(const struct tc_finding_rates *rates);
enum tc_age tc_rates_get_age(const struct tc_finding_rates *rates);
struct tc_rate tc_rates_get(const struct tc_finding_rates *rates, enum tc_build build);

#endif
