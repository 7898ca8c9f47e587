/* The functions of a world: the second half of its row in proxy/base/worlds.h. tc_run calls them in the order of the
 * fields. Errors are negative TC_E* codes with a text in `err`. */
#ifndef TC_RUN_WORLD_H
#define TC_RUN_WORLD_H

#include "proxy/base/worlds.h"
#include "reports/record/recorder.h"

#define TC_RUN_PARTIAL_MAX 240 /* bytes of the text of `describe_partial`, with its NUL */
#define TC_RUN_NOTHING     1   /* a result of `open`, which tc_run_here passes on */

struct tc_run;
struct tc_run_request;
struct tc_run_result;

struct tc_run_world {
    /* May be NULL. Does what tc_run does, by calling tc_run_here in another process; no other field is then read. */
    int (*contain)(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

    /* May be NULL. Called when the protocol is known, before the run has a directory or a thread: it may fork. */
    int (*prepare)(struct tc_run *run, struct tc_error *err);

    /* Hooks of the session (struct tc_session_hooks). `set_engine` and `set_judge` may be NULL. */
    int (*open_cluster)(struct tc_run *run, struct tc_error *err);
    void (*set_engine)(struct tc_run *run, struct tc_engine_config *config);
    void (*set_judge)(const struct tc_run *run, struct tc_judge_config *config);

    /* Prints the first lines and connects the world with the session's engine. An error, or TC_RUN_NOTHING: the run
     * does not begin. */
    int (*open)(struct tc_run *run, struct tc_error *err);

    /* Drives the engine until the run ends. TC_EINTERRUPTED: by a signal. A report follows any error. */
    int (*run)(struct tc_run *run, struct tc_error *err);
    /* Nanoseconds since the run began. Valid from `open` to `close`. */
    uint64_t (*now_ns)(const struct tc_run *run);
    /* Only if the world has_machines: of that time, the part in which a node waited for its modelled processor. */
    uint64_t (*computing_ns)(const struct tc_run *run);
    /* May be NULL. The real time that has passed, for the progress line of a world whose time is another. */
    uint64_t (*real_ns)(const struct tc_run *run);
    /* May be NULL. Called several times a second during `run`, outside of the engine's steps. */
    void (*poll)(struct tc_run *run, uint64_t now_ns);
    /* Makes `run` return a copy of this error. `run` is a struct tc_run. NULL unless the world has_wire. */
    void (*abort)(void *run, const struct tc_error *err);

    /* May be NULL. Stops the nodes before the verdict. `ended`: 0, or the error of `run`. Returns it, or 0 if the
     * verdict stands in spite of it. */
    int (*stop)(struct tc_run *run, int ended);

    /* For the report. Texts are valid until the next run; NULL or "": there is nothing to say. */
    /* What the oracles lacked, beyond what tc_judge_partial says. It is called once, before `add_notes`; may be NULL.
     */
    const char *(*describe_partial)(const struct tc_run *run, char text[static TC_RUN_PARTIAL_MAX]);
    const char *(*describe_trace)(const struct tc_run *run);               /* what trace.pcap lacks; may be NULL */
    void (*add_notes)(const struct tc_run *run, struct tc_run_info *info); /* may be NULL */

    /* Frees run->world_state and all else that the functions above have opened. Always called, also if one of them
     * failed or none was called. */
    void (*close)(struct tc_run *run);
};

#define TC_RUN_WORLD_DECLARE(name, ...) extern const struct tc_run_world tc_run_##name##_world;
TC_WORLDS(TC_RUN_WORLD_DECLARE)

/* The functions of a row of tc_worlds; never NULL. */
const struct tc_run_world *tc_run_world_of(const struct tc_world *world);

#endif
