/* Runs a configuration file in a sandbox of its own and reads the table that it returns. */
#include "scenario_read.h"

#define STEPS_MAX  UINT64_C(1000000) /* a configuration file needs few steps */
#define MEMORY_MAX ((size_t)16 << 20)

int tc_config_open(struct tc_sandbox *box, struct tc_source *source, const char *lua_dir, const char *path,
                   struct tc_error *err)
{
    *box = (struct tc_sandbox){.source = source, .open_api = tc_overrides_open_api};
    int rc = tc_source_read(path, source, err);
    return rc ? rc : tc_sandbox_open(box, STEPS_MAX, MEMORY_MAX, lua_dir, err);
}

int tc_config_run(struct tc_sandbox *box, struct tc_source *source, const char *lua_dir, const char *path,
                  struct tc_error *err)
{
    int rc = tc_config_open(box, source, lua_dir, path, err);
    if (!rc)
        rc = tc_sandbox_run(box, source, err);
    /* An error in a configuration file is a usage error, unless the file exceeded its budget. */
    return rc == TC_ESCRIPT && err ? (err->code = TC_EUSAGE) : rc;
}

int tc_config_read(struct tc_sandbox *box, lua_CFunction function, struct tc_reader *reader, void *job,
                   struct tc_error *err)
{
    struct tc_error found = {0};
    *reader = (struct tc_reader){.err = &found};
    lua_pushcfunction(box->L, function);
    lua_insert(box->L, -2);
    lua_pushlightuserdata(box->L, job);
    int rc = tc_sandbox_call(box, 2, 0, err);
    reader->err = NULL;
    return rc == 0 && reader->code ? tc_error_set(err, reader->code, "%s", found.text) : rc;
}
