/* Reads where a running replica is, and where its log comes from. */
#include "scenario_read.h"

#include <stdio.h>

void tc_location_read(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node)
{
    char full[160];
    struct tc_location location;
    struct tc_error err = {0};
    (void)snprintf(full, sizeof full, "%s.at", path);
    if (tc_read_string(r, table, path, "at", node->at, sizeof node->at) &&
        tc_location_parse(node->at, false, &location, &err))
        tc_read_fail(r, full, "at: %s", err.text);
    const bool is_command = lua_getfield(r->L, table, "log") == LUA_TTABLE && tc_location_way(node->at) == TC_WAY_SSH;
    lua_pop(r->L, 1);
    if (is_command)
        node->log_command = tc_texts_read(r, table, path, "log");
    else
        (void)tc_read_string(r, table, path, "log", node->log, sizeof node->log);
}
