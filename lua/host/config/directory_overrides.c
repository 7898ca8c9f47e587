#include "directory_overrides.h"

#include "scenario_read.h"

#include <stdio.h>
#include <string.h>

#define STEPS_MAX  UINT64_C(1000000)
#define MEMORY_MAX ((size_t)16 << 20)

struct job {
    struct tc_reader reader;
    struct tc_cluster_spec *spec;
};

static int read_overrides(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = &job->reader;
    r->L = L;
    r->source = tc_sandbox_of(L)->source;
    r->line = 1;
    tc_overrides_write(r, 1, TC_OVERRIDE_CLUSTER);
    for (lua_pushnil(L); tc_lua_next(L, 1); lua_pop(L, 1)) {
        const char *key = lua_type(L, -2) == LUA_TSTRING ? lua_tostring(L, -2) : "";
        if (strcmp(key, "n") == 0 && lua_tointeger(L, -1) != job->spec->cluster.n)
            tc_read_fail(r, key, "n: the directory has %u nodes; give --set n=%u", job->spec->cluster.n,
                         job->spec->cluster.n);
        else if (strcmp(key, "n") != 0 && strcmp(key, "links") != 0 && strcmp(key, "powers") != 0)
            tc_read_fail(r, key,
                         "%s: of a directory only links.* and powers can be set; other keys need a cluster file", key);
    }
    tc_links_read(r, 1, job->spec);
    tc_powers_read(r, 1, job->spec);
    return 0;
}

int tc_directory_overrides_apply(const char *lua_dir, const char *path, struct tc_cluster_spec *spec,
                                 struct tc_error *err)
{
    if (!tc_overrides_exist())
        return 0;
    struct tc_source source = {0};
    struct tc_sandbox box = {.source = &source, .open_api = tc_overrides_open_api};
    struct job job = {.spec = spec};
    snprintf(source.path, sizeof source.path, "%s", path);
    int status = tc_sandbox_open(&box, STEPS_MAX, MEMORY_MAX, lua_dir, err);
    if (status == 0) {
        tc_sandbox_arm(&box);
        lua_newtable(box.L);
        status = tc_config_read(&box, read_overrides, &job.reader, &job, err);
    }
    tc_sandbox_close(&box);
    return status;
}
