/* The ways to start a relay beside a replica, one for each kind of `at`. Their functions block, and any thread may call
 * them. They return 0, or an error of tool.h. */
#ifndef TC_RUNNING_WAY_H
#define TC_RUNNING_WAY_H

#include "exit.h"
#include "lua/host/config/location.h"
#include "tool.h"

#define TC_LOCATIONS_MAX 512 /* of one project or workload */

/* What an engine says about a replica's container. */
struct tc_instance {
    char name[TC_LOCATION_PART_MAX];      /* by which the engine knows the container or pod now */
    char container[TC_LOCATION_PART_MAX]; /* in a pod: the replica's */
    char image[TC_LOCATION_PART_MAX];
    char relay[64];       /* in a pod: the running container for relays, or else a free name for one */
    bool has_relay;       /* the former */
    char id[128];         /* of the container or pod; it is kept by a restart, and changes if that is made anew */
    char started[128];    /* differs after each start; "": it does not run */
    char started_at[32];  /* in a pod: the time of that start, as Kubernetes writes it */
    char pod[128];        /* the id of its pod in Podman; "": it is in none */
    int64_t restarts;     /* of a container, by its restart policy */
    const char *obstacle; /* why it must not be killed; NULL: it may. Static */
};

struct tc_locations {
    struct tc_location list[TC_LOCATIONS_MAX];
    size_t count;
};

struct tc_way_class {
    const char *rights;  /* the least that suffices, as a sentence */
    const char *touches; /* what it starts, for --dry-run */
    /* Adds the locations of what `group` names. NULL: it is one location. TC_ELIMIT. */
    int (*list)(const struct tc_location *group, struct tc_locations *locations, struct tc_error *err);
    int (*start_relay)(const struct tc_location *location, const struct tc_instance *instance, struct tc_tool *tool,
                       struct tc_error *err);
    /* The rest is NULL without an engine. `inspect` succeeds with a zeroed instance if there is no such container. */
    int (*inspect)(const struct tc_location *location, struct tc_instance *instance, struct tc_error *err);
    /* How the container that ran as `before` has ended. It may run again, or be gone. */
    struct tc_ending (*explain_exit)(const struct tc_location *location, const struct tc_instance *before);
    /* TC_STOP, TC_KILL, or TC_RESTART to start a container that has ended. */
    int (*act)(const struct tc_location *location, const struct tc_instance *instance, enum tc_verb verb,
               struct tc_error *err);
    /* Follows its output. `since` is a time of the engine in RFC 3339; "": this start of the container; NULL: its last
     * line. Each line begins with the engine's time and a space, except under Podman, where NULL means from now on.
     * Call it in the main thread. */
    int (*follow_log)(const struct tc_location *location, const struct tc_instance *instance, const char *since,
                      struct tc_tool *tool, struct tc_error *err);
    bool kills_gently; /* TC_KILL sends SIGTERM first, so the process must be paused before */
};

extern const struct tc_way_class tc_way_ssh, tc_way_engine, tc_way_kubernetes;

/* ---- way.c ---- */

/* NULL unless tc_way_is_remote. */
const struct tc_way_class *tc_way_of(enum tc_way way);

/* Adds a copy. TC_ELIMIT. */
int tc_locations_add(struct tc_locations *locations, const struct tc_location *location, struct tc_error *err);

/* Adds the way's rights to an error that is TC_EPERMISSION, and returns its code. */
int tc_way_advise(const struct tc_way_class *way, struct tc_error *err);

/* An engine's exit code as a status for TC_MUX_EXITED. */
int tc_way_status(long long code);

/* The text for `sh -c` that receives the relay and runs it as root. It is one word in single quotes for another shell,
 * so it contains neither such a quote nor a line end. */
#define TC_WAY_SCRIPT                                                                                                  \
    "echo; echo turncoat $(uname -m); read size || exit; "                                                             \
    "for d in /tmp /var/tmp \"$HOME\" /dev/shm; do "                                                                   \
    "f=$(mktemp \"$d/turncoat-relay.XXXXXX\") && chmod 700 \"$f\" && [ -x \"$f\" ] && break; rm -f \"$f\"; done; "     \
    "head -c \"$size\" >\"$f\"; [ \"$(wc -c <\"$f\")\" -eq \"$size\" ] && "                                            \
    "if [ \"$(id -u)\" = 0 ]; then \"$f\" remove; else sudo -n \"$f\" remove; fi; rm -f \"$f\""

/* Starts a command that runs this script, and sends it the relay. TC_EUNSUPPORTED: for its processor there is none. */
int tc_way_upload(const struct tc_words *words, struct tc_tool *tool, struct tc_error *err);

/* ---- engine.c ---- */

/* Turns a location of Compose into that of its container, with the first engine that has one. TC_ENOT_FOUND: none has.
 */
int tc_way_resolve_service(struct tc_location *location, struct tc_error *err);

/* The location of the first container on this machine that passes a filter of 'docker ps', such as "id=3f2a". Its
 * group is the Compose project, or "". False: no engine knows one. */
bool tc_way_find_container(const char *filter, struct tc_location *location);
/* The same for the container that publishes this TCP port. */
bool tc_way_find_publisher(uint16_t port, struct tc_location *location);

#endif
