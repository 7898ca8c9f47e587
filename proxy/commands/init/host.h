/* The table `host` of lua/init. The library runs in the sandbox of a protocol file, so an expression that it has
 * verified means the same in the file that it writes. lua/init/host.d.lua describes each function. */
#ifndef TC_INIT_HOST_H
#define TC_INIT_HOST_H

#include "init.h"
#include "lua/host/config/protocol_read.h"
#include "proxy/commands/discover/output.h"
#include "proxy/nodes/attach/adapter.h"
#include "proxy/runner/work/pool.h"

#define TC_INIT_SCHEMAS_MAX 256

/* The protocol with which host.frame, host.open and host.kind read. */
struct tc_init_reader {
    const struct tc_protocol *protocol; /* NULL: none is open */
    struct tc_adapter_process *adapter; /* NULL: it needs none */
    struct tc_cluster cluster;
    struct tc_protocol_env env;
    /* Owned. The files of earlier readers stay, since decoded messages refer to their schemas. */
    struct tc_protocol_file *files[TC_INIT_SCHEMAS_MAX];
    size_t file_count;
};

struct tc_init_host {
    const struct tc_init_request *request;
    struct tc_protocol_file *file;
    struct tc_workers *pool;
    struct tc_arena messages; /* all decoded messages, until the end */
    struct tc_arena scratch;  /* what `decode` and `encode` make inside host.evaluate */
    struct tc_schema *schemas[TC_INIT_SCHEMAS_MAX];
    const struct tc_codec_class *codecs[TC_INIT_SCHEMAS_MAX]; /* of each schema */
    size_t schema_count;
    struct tc_bytes buffer;       /* a result on its way to Lua, which may raise an error */
    struct tc_scenario *scenario; /* for reading cluster files */
    char directory[PATH_MAX];     /* temporary */
    struct tc_error failure;      /* the reason of tc_init_fail */
    struct tc_init_reader reader;
    struct tc_discovered_output outputs[TC_REPLICAS_MAX]; /* of the replicas that host.watch captures */
    double deadline_s; /* the processor time at which host.within stops its function; HUGE_VAL: never */
    bool is_overdue;   /* that time has come */
    int exit_code;
};

/* The host of a function of the table. */
static inline struct tc_init_host *tc_init_host_of(lua_State *L)
{
    return lua_touserdata(L, lua_upvalueindex(1));
}

/* Raises a Lua error that ends tc_init_run with this one. */
int tc_init_fail(lua_State *L, const struct tc_error *err);

/* Sets a member of the table on top; nothing if the text is NULL or empty. */
void tc_init_set_text(lua_State *L, const char *key, const char *text);

/* Pushes host->buffer as a string. Returns 1. */
int tc_init_push_buffer(lua_State *L);

/* Pushes the table of a schema with this id, with its `encoding`, `types` and `methods`. `codec` may be NULL. */
void tc_init_push_schema(lua_State *L, const struct tc_codec_class *codec, const struct tc_schema *schema, size_t id);

/* Stops the adapter, and frees the files. */
void tc_init_reader_free(struct tc_init_reader *reader);

/* The processor seconds of this process and of all its descendants, including those that still run. */
double tc_init_spent_s(void);

/* False after an interrupt or a failure, or past the deadline. `self` is the host. */
bool tc_init_may_go_on(void *self);

/* Each is the part of the table that its file defines. */
extern const luaL_Reg tc_init_files[], tc_init_runs[], tc_init_streams[], tc_init_codecs[], tc_init_keys[],
    tc_init_readers[], tc_init_budget[];

#endif
