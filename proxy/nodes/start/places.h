/* The addresses of a cluster's nodes and of turncoat's listeners, as they appear in a capture. */
#ifndef TC_PLACES_H
#define TC_PLACES_H

#include "lua/host/config/scenario.h"
#include "proxy/worlds/capture/world.h"

struct tc_places {
    struct tc_capture_place *list;
    size_t count;
};

/* Fills in the places of a cluster file. TC_EUSAGE: an invalid address; TC_EMEMORY. Call tc_places_free after errors,
 * too. */
int tc_places_of_cluster(const struct tc_cluster_spec *spec, struct tc_places *places, struct tc_error *err);

/* The same without the nodes' own addresses, which then need not resolve. */
int tc_places_of_listeners(const struct tc_cluster_spec *spec, struct tc_places *places, struct tc_error *err);

/* Fills in turncoat's default listeners for the links of n replicas and their clients. TC_EMEMORY. */
int tc_places_of_links(uint32_t n, struct tc_places *places, struct tc_error *err);

void tc_places_free(struct tc_places *places);

#endif
