#include "probe_map.h"

#include "lua/host/config/gaps.h"
#include "proxy/base/shell.h"
#include "proxy/commands/gate/gate.h"
#include "proxy/commands/probe/map_file.h"
#include "reports/findings/known.h"
#include "reports/result/result.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Beside the cluster file, or in the cluster's directory. Without --cluster, in the current directory. */
static void name_default_file(const struct tc_arguments *a, char file[static TC_PATH_MAX])
{
    const char *cluster = tc_arguments_text(a, TC_OPTION_CLUSTER, ""), *slash = strrchr(cluster, '/');
    struct stat status;
    if (stat(cluster, &status) == 0 && S_ISDIR(status.st_mode))
        snprintf(file, TC_PATH_MAX, "%s/" TC_MAP_FILE, cluster);
    else
        snprintf(file, TC_PATH_MAX, "%.*s" TC_MAP_FILE, slash ? (int)(slash - cluster) + 1 : 0, cluster);
}

static int choose_file(const struct tc_arguments *a, struct tc_probe_map *map, struct tc_error *err)
{
    const char *given = a->values[TC_OPTION_BASELINE];
    const bool has_no_file =
        tc_arguments_has(a, TC_OPTION_AGAINST) || (given ? strcmp(given, "none") == 0 : map->part != NULL);
    const bool is_selective = a->operand_count > 0 || tc_arguments_has(a, TC_OPTION_ASK);
    if (map->part && tc_arguments_has(a, TC_OPTION_UPDATE))
        return tc_error_set(err, TC_EUSAGE, "--update writes the whole map, so it cannot be combined with --ask");
    if (has_no_file && tc_arguments_has(a, TC_OPTION_UPDATE))
        return tc_error_set(err, TC_EUSAGE,
                            "--update writes the map's file, and --against and --baseline none use none");
    if (has_no_file || (is_selective && !map->is_demanded && !given))
        return 0;
    if (given && (!*given || strlen(given) >= sizeof map->file))
        return tc_error_set(err, TC_EUSAGE, "--baseline expects a path of 1 to %zu bytes", sizeof map->file - 1);
    if (given)
        snprintf(map->file, sizeof map->file, "%s", given);
    else
        name_default_file(a, map->file);
    map->is_demanded |= given != NULL;
    return 0;
}

/* Without keys, every variant would be refused for its signature alone. */
static int check_needs(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec, struct tc_error *err)
{
    json_t *gaps = tc_gate_list_gaps(protocol, spec);
    const bool lacks_keys = tc_json_find(gaps, "name", TC_GAP_KEY);
    json_decref(gaps);
    if (protocol->is_undecoded)
        return tc_error_set(
            err, TC_EUSAGE,
            "the map of reactions needs the fields of messages; 'turncoat init' writes a protocol file");
    if (lacks_keys)
        return tc_error_set(err, TC_EUSAGE,
                            "the map of reactions signs its variants, so it needs `key` in the cluster file");
    return 0;
}

int tc_probe_map_open(const struct tc_arguments *a, const struct tc_cluster_spec *spec, struct tc_probe_map *map,
                      struct tc_error *err)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    if (a->operand_count > TC_PROBE_FILES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d probes", TC_PROBE_FILES_MAX);
    for (size_t i = 0; i < a->operand_count; i++)
        if (strcmp(a->operands[i], TC_MAP_NAME) != 0)
            map->probes[map->probe_count++] = a->operands[i];
    map->is_demanded = map->probe_count < a->operand_count || tc_arguments_has(a, TC_OPTION_UPDATE) ||
                       tc_arguments_has(a, TC_OPTION_AGAINST);
    const char *asked = a->operand_count > 0 && map->probe_count == 0 ? a->values[TC_OPTION_ASK] : NULL;
    int status = asked ? tc_map_parse_part(asked, &map->part, err) : 0;
    if (status == 0)
        status = choose_file(a, map, err);
    if (status == 0 && map->file[0])
        status = tc_map_read(map->file, spec->protocol, spec->cluster.n, &map->base, err);
    if (status < 0 && (status != TC_ENOT_FOUND || map->part))
        return status;
    *err = (struct tc_error){0};
    map->is_wanted = map->is_demanded || map->base;
    return map->is_wanted && protocol ? check_needs(protocol, spec, err) : 0;
}

static void set_update_command(const struct tc_arguments *a, const struct tc_probe_map *map, json_t *reactions)
{
    static const enum tc_option_id kept[] = {TC_OPTION_CLUSTER, TC_OPTION_PROTOCOL, TC_OPTION_BUG,  TC_OPTION_REPLICAS,
                                             TC_OPTION_CLIENTS, TC_OPTION_PROGRAM,  TC_OPTION_WAIVE};
    char line[TC_SHELL_LINE_MAX] = "turncoat probe", usual[TC_PATH_MAX];
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        if (*tc_arguments_text(a, kept[i], ""))
            tc_shell_option(line, sizeof line, tc_options[kept[i]].name, a->values[kept[i]]);
    name_default_file(a, usual);
    if (strcmp(usual, map->file) != 0)
        tc_shell_option(line, sizeof line, "baseline", map->file);
    tc_shell_option(line, sizeof line, "update", NULL);
    tc_json_set(reactions, "update", tc_json_text(line));
}

int tc_probe_map_ask(const struct tc_arguments *a, const struct tc_probe_map *map, struct tc_map_request request,
                     json_t *result)
{
    json_t *reactions = tc_map_branch(result, "reactions"), *learned = NULL;
    tc_json_set(reactions, "compared", json_boolean(map->base || tc_arguments_has(a, TC_OPTION_AGAINST)));
    tc_json_set(reactions, "written", json_false());
    if (map->file[0]) {
        tc_json_set(reactions, "file", tc_json_text(map->file));
        set_update_command(a, map, reactions);
    }
    if (map->part)
        tc_json_set(reactions, "part", tc_json_text(a->values[TC_OPTION_ASK]));
    request.part = map->part;
    request.base_option = map->base ? "baseline" : "against";
    request.base_path = map->base ? map->file : a->values[TC_OPTION_AGAINST];
    int ended = 0;
    if (tc_arguments_has(a, TC_OPTION_AGAINST)) {
        struct tc_map_request other = request;
        other.program = a->values[TC_OPTION_AGAINST];
        other.is_base = true;
        tc_json_set(reactions, "against", tc_json_text(other.program));
        ended = tc_map_ask(&other, result);
        learned = tc_map_list_kept(json_object_get(reactions, "cells"));
        json_array_clear(json_object_get(reactions, "cells"));
    }
    request.program = a->values[TC_OPTION_PROGRAM];
    request.base = learned ? learned : map->base;
    request.updates = tc_arguments_has(a, TC_OPTION_UPDATE);
    if (!ended)
        ended = tc_map_ask(&request, result);
    json_decref(learned);
    return ended;
}

static bool has_variants(const json_t *cells)
{
    for (size_t i = 0; i < json_array_size(cells); i++)
        if (!tc_json_is(json_array_get(cells, i), "field", "-"))
            return true;
    return false;
}

/* Counts the findings that fail the probe, without the changes. Sets *unknown to how many of them --known lacks. */
static uint32_t count_findings(const json_t *result, uint32_t *unknown)
{
    struct tc_found_list list = {0};
    uint32_t count = 0;
    tc_found_of_probe(result, "", &list);
    *unknown = list.is_incomplete;
    for (uint32_t i = 0; i < list.count; i++) {
        const char *id = tc_buf_get(&list.items[i].id);
        if (!tc_found_fails(&list.items[i]) || strncmp(id, TC_FOUND_CHANGED, strlen(TC_FOUND_CHANGED)) == 0)
            continue;
        count++;
        *unknown += !tc_known_has(id);
    }
    tc_found_list_free(&list);
    return count;
}

int tc_probe_map_write(const struct tc_arguments *a, const struct tc_probe_map *map, const struct tc_cluster_spec *spec,
                       json_t *result, struct tc_error *err)
{
    uint32_t unknown;
    const bool is_provisional = count_findings(result, &unknown) > 0;
    const bool is_first = !map->base && tc_arguments_has(a, TC_OPTION_BASELINE) && unknown == 0;
    json_t *reactions = json_object_get(result, "reactions");
    json_auto_t *cells = tc_map_list_kept(json_object_get(reactions, "cells"));
    int status = 0;
    /* A map without a variant would pass every later build. */
    if (map->file[0] && has_variants(cells) && (is_first || tc_arguments_has(a, TC_OPTION_UPDATE))) {
        tc_json_set(json_array_get(cells, 0), "provisional", json_boolean(is_provisional));
        tc_json_set(reactions, "provisional", json_boolean(is_provisional));
        status = tc_map_write(map->file, spec->protocol, spec->cluster.n, cells, err);
        tc_json_set(reactions, "written", json_boolean(status == 0));
    }
    return status;
}
