/* Learns the description of a cluster by experiment. The inference is the Lua library lua/init; this folder gives it
 * files, runs, captures, codecs and keys. An edge. */
#ifndef TC_INIT_H
#define TC_INIT_H

#include "proxy/base/error.h"
#include "proxy/commands/discover/discover.h"

struct json_t;

/* All texts are borrowed. */
struct tc_init_request {
    const char *lua_dir;
    int (*run)(
        const struct json_t *words);       /* makes a run, as in struct tc_host; may be NULL if the module makes none */
    const char *module;                    /* the file of lua/init, without ".lua", that returns the function to call */
    const char *options;                   /* a JSON object, which is that function's argument */
    uint32_t jobs;                         /* runs at a time; at least 1 */
    bool keeps_runs;                       /* the temporary directory is not removed */
    struct tc_discovered_cluster *running; /* which host.watch captures, and host.set_key completes; NULL: none */
};

/* Calls the module, which prints its results, and returns its exit code. TC_EUSAGE: a mistake in the user's files;
 * TC_EINTERRUPTED; TC_EIO, TC_EMEMORY, TC_ELIMIT, TC_ESCRIPT. No pool of workers may be open. */
int tc_init_run(const struct tc_init_request *request, struct tc_error *err);

#endif
