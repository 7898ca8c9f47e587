/* Reads Kubernetes' objects, as kubectl prints them in JSON. It does no I/O, and borrows all of them. */
#ifndef TC_RUNNING_PODS_H
#define TC_RUNNING_PODS_H

#include "way.h"

#define TC_POD_RELAY_PREFIX "turncoat-" /* of the names of ephemeral containers */

/* The entry with this name in the list at a path such as "spec.containers"; NULL: there is none. */
const json_t *tc_pod_find_named(const json_t *pod, const char *list, const char *name);

/* True if the pod runs, is not being deleted, and has the name. A star in it stands for the HASH-RANDOM of a
 * Deployment's pod. */
bool tc_pod_serves_as(const json_t *pod, const char *name);

/* Fills a zeroed instance. TC_EUSAGE: the pod lacks the location's container. */
int tc_pod_read(const json_t *pod, const struct tc_location *location, struct tc_instance *instance,
                struct tc_error *err);

/* How the container that ran as `before` has ended. `pod` is NULL if it is gone. `events` is the array of its events,
 * or NULL if they cannot be read. */
struct tc_ending tc_pod_explain_exit(const json_t *pod, const json_t *events, const struct tc_instance *before);

/* The object's selector as kubectl takes it, which the caller frees; "": it has none. NULL: there is no memory. */
char *tc_pods_write_selector(const json_t *object);

/* Adds a location for each running container of those `pods`, an array, that are the object's. They must have been
 * selected by its selector. TC_ELIMIT. */
int tc_pods_add(const json_t *object, const json_t *pods, const struct tc_location *group,
                struct tc_locations *locations, struct tc_error *err);

#endif
