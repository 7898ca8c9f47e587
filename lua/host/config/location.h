/* Where a running replica is: the entry `at` of a cluster file, and the operand of 'turncoat discover'.
 *
 *   here
 *   elsewhere
 *   ssh://[USER@]HOST[:PORT]
 *   docker://[CONTEXT/]CONTAINER        podman://[CONNECTION/]CONTAINER
 *   compose://PROJECT/SERVICE[/NUMBER]
 *   kubernetes://CONTEXT/NAMESPACE/pod/NAME[?container=NAME&image=NAME]
 *
 * Each part becomes an argument of another program, so no part may look like an option. */
#ifndef TC_CONFIG_LOCATION_H
#define TC_CONFIG_LOCATION_H

#include "proxy/base/error.h"

#define TC_LOCATION_PART_MAX 256

enum tc_way {
    TC_WAY_NONE = 0, /* not given: on this machine, if at all, and its paths are this machine's */
    TC_WAY_HERE,
    TC_WAY_ELSEWHERE, /* turncoat has no access to it */
    TC_WAY_SSH,
    TC_WAY_DOCKER,
    TC_WAY_PODMAN,
    TC_WAY_COMPOSE,
    TC_WAY_KUBERNETES,
    TC_WAY_COUNT
};

/* A part that is not given is "". */
struct tc_location {
    enum tc_way way;
    char context[TC_LOCATION_PART_MAX];
    char group[TC_LOCATION_PART_MAX]; /* namespace, or Compose project */
    char kind[TC_LOCATION_PART_MAX];  /* of a Kubernetes object */
    /* Of the host, container, service or pod. That of a pod may end with *, if a Deployment chooses the rest. */
    char name[TC_LOCATION_PART_MAX];
    char number[TC_LOCATION_PART_MAX]; /* ssh's port, or which container of a service */
    char container[TC_LOCATION_PART_MAX], image[TC_LOCATION_PART_MAX];
};

/* `is_group`: it may also name a whole Compose project, or a Kubernetes object of any kind. TC_EUSAGE with the expected
 * form. */
int tc_location_parse(const char *text, bool is_group, struct tc_location *location, struct tc_error *err);

/* The reverse. Returns `text`. */
const char *tc_location_text(const struct tc_location *location, char text[static TC_PATH_MAX]);

/* The way of a text that tc_location_parse accepts. */
enum tc_way tc_location_way(const char *text);

/* True if another program starts the relay. */
static inline bool tc_way_is_remote(enum tc_way way)
{
    return way >= TC_WAY_SSH;
}

/* True if the replica runs in a container or pod. */
static inline bool tc_way_has_engine(enum tc_way way)
{
    return way > TC_WAY_SSH;
}

#endif
