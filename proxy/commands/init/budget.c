/* Limits the processor time of lua/init and its runs, and ends its computations after an interrupt. */
#include "host.h"
#include "proxy/base/files/files.h"
#include "proxy/nodes/sockets/processes.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define PROCESSES_MAX 4096
#define FIELD_UTIME   14 /* of /proc/PID/stat; stime, cutime and cstime follow */

static double read_usage_s(int who)
{
    struct rusage usage = {0};
    getrusage(who, &usage);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

static double read_spent_s(void)
{
    return read_usage_s(RUSAGE_SELF) + read_usage_s(RUSAGE_CHILDREN);
}

static double read_process_s(long pid)
{
    char text[1024];
    double ticks = 0;
    tc_process_read((pid_t)pid, "stat", text, sizeof text);
    for (int field = FIELD_UTIME; field < FIELD_UTIME + 4; field++)
        ticks += strtod(tc_process_stat_field(text, field), NULL);
    return ticks / (double)sysconf(_SC_CLK_TCK);
}

static void add_children(long parent, long pids[static PROCESSES_MAX], size_t *count)
{
    char pattern[64], line[8192];
    glob_t lists = {0};
    snprintf(pattern, sizeof pattern, "/proc/%ld/task/*/children", parent);
    const size_t threads = glob(pattern, GLOB_NOSORT, NULL, &lists) == 0 ? lists.gl_pathc : 0;
    for (size_t i = 0; i < threads; i++) {
        (void)tc_files_read_text(lists.gl_pathv[i], line, sizeof line);
        char *at = line;
        for (long pid; *count < PROCESSES_MAX && (pid = strtol(at, &at, 10)) > 0;)
            pids[(*count)++] = pid;
    }
    globfree(&lists);
}

double tc_init_spent_s(void)
{
    long pids[PROCESSES_MAX];
    size_t count = 0;
    double spent_s = read_spent_s();
    add_children(getpid(), pids, &count);
    for (size_t i = 0; i < count; i++) {
        spent_s += read_process_s(pids[i]);
        add_children(pids[i], pids, &count);
    }
    return spent_s;
}

bool tc_init_may_go_on(void *self)
{
    struct tc_init_host *host = self;
    if (!host->failure.code && tc_workers_is_interrupted(host->pool))
        tc_error_set(&host->failure, TC_EINTERRUPTED, "interrupted");
    host->is_overdue |= read_spent_s() >= host->deadline_s;
    return !host->failure.code && !host->is_overdue;
}

static int call_within(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    const double outer_s = host->deadline_s, own_s = read_spent_s() + luaL_checknumber(L, 1);
    luaL_checktype(L, 2, LUA_TFUNCTION);
    host->deadline_s = own_s < outer_s ? own_s : outer_s;
    const int status = lua_pcall(L, lua_gettop(L) - 2, 1, 0);
    host->deadline_s = outer_s;
    const bool is_stopped = host->is_overdue && own_s < outer_s;
    if (status != LUA_OK && (host->failure.code || !is_stopped))
        return lua_error(L);
    host->is_overdue = false;
    tc_sandbox_arm(tc_sandbox_of(L));
    lua_pushboolean(L, status == LUA_OK);
    lua_insert(L, -2);
    return 2;
}

static int get_spent(lua_State *L)
{
    lua_pushnumber(L, read_spent_s());
    return 1;
}

const luaL_Reg tc_init_budget[] = {{"spent", get_spent}, {"within", call_within}, {NULL, NULL}};
