/* Plays a source: hands its batches to the queue and the workers, or answers them from the ledger. */
#ifndef TC_RUNNER_RUNNER_H
#define TC_RUNNER_RUNNER_H

#include "ledger.h"
#include "source.h"

struct tc_runner_request {
    const struct tc_test_source *const *sources; /* that a spec can name; ends with NULL */
    const struct tc_host *host;                  /* NULL: a merge, which starts no worker */
    json_t *spec;                                /* its `budget_ns` limits the whole command */
    json_t *withheld;                            /* as in struct tc_test_batch */
    struct tc_test_ledger *ledger;
    const char *dir, *out_dir;
    uint32_t jobs, shard, shards;
    const char *lost;  /* as tc_campaign_get_lost */
    bool is_quiet;     /* no findings and no progress are shown */
    bool has_terminal; /* the progress is one line that changes */
};

/* Lets a resumed command write in the directory of an earlier one. Errors of tc_files_reopen. */
int tc_runner_reopen(const char *dir, struct tc_error *err);

/* Returns the source's result, which the caller releases. NULL: it has failed, or the spec names no source. Sets
 * *is_interrupted in either case. */
json_t *tc_runner_play(const struct tc_runner_request *request, bool *is_interrupted, struct tc_error *err);

#endif
