/* The map of reactions in `turncoat probe`: which file or program it is compared with, and when it is written. */
#ifndef TC_CLI_PROBE_MAP_H
#define TC_CLI_PROBE_MAP_H

#include "command.h"
#include "proxy/commands/probe/map.h"

/* Initialise with {0}. */
struct tc_probe_map {
    bool is_wanted;
    bool is_demanded;       /* by an option or operand, and not only because its file exists */
    char file[TC_PATH_MAX]; /* "": none is read or written */
    json_t *base;           /* the file's cells; NULL: it does not exist. Released by the caller */
    json_t *part; /* what --ask names, as tc_map_parse_part gives it; NULL: the whole map. Released likewise */
    /* The operands that name probes with questions. */
    const char *probes[TC_PROBE_FILES_MAX];
    size_t probe_count;
};

/* Reads the options, and the map's file. TC_EUSAGE: options contradict each other, the file is damaged, or the
 * protocol's messages have no fields or cannot be signed; TC_EMEMORY. */
int tc_probe_map_open(const struct tc_arguments *a, const struct tc_cluster_spec *spec, struct tc_probe_map *map,
                      struct tc_error *err);

/* Asks the map, and sets `reactions` of the result. Returns as tc_map_ask does. */
int tc_probe_map_ask(const struct tc_arguments *a, const struct tc_probe_map *map, struct tc_map_request request,
                     json_t *result);

/* Writes the file for --update, or if it was missing and the finished probe has only known findings. Errors of
 * tc_map_write. */
int tc_probe_map_write(const struct tc_arguments *a, const struct tc_probe_map *map, const struct tc_cluster_spec *spec,
                       json_t *result, struct tc_error *err);

#endif
