/* Reads quarantine files: return quarantine { { case = …, finding = …, owner = …, expires = … }, … }. */
#include "scenario_read.h"
#include "suite.h"

#include <stdio.h>
#include <string.h>

/* The arguments of the protected reading. */
struct job {
    struct tc_reader reader;
    struct tc_quarantine *quarantine;
};

/* Whether the text is a date of the calendar, as 2027-03-01. */
static bool is_date(const char *text)
{
    static const unsigned char days[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    unsigned year, month, day;
    int end = 0;
    return strlen(text) == 10 && strspn(text, "0123456789-") == 10 &&
           sscanf(text, "%4u-%2u-%2u%n", &year, &month, &day, &end) == 3 && end == 10 && month >= 1 && month <= 12 &&
           day >= 1 && day <= days[month - 1];
}

bool tc_read_date(struct tc_reader *r, int table, const char *key, char to[static 11])
{
    char text[64] = "";
    if (!tc_read_string(r, table, "", key, text, sizeof text))
        return false;
    if (!is_date(text))
        tc_read_fail(r, key, "%s: expected a date like \"2027-03-01\", found \"%s\"", key, text);
    snprintf(to, 11, "%.10s", text);
    return true;
}

static void read_needed(struct tc_reader *r, int table, const char *key, char *to, size_t size)
{
    if (!tc_read_string(r, table, "", key, to, size) && !r->code)
        tc_read_fail(r, "", "an entry of quarantine needs '%s'; it has case, finding, owner and expires", key);
}

/* The entry on top. The first line with its case's name is that of the entry, as far as errors are concerned. */
static void read_entry(struct tc_reader *r, uint32_t number, struct tc_quarantine_entry *e)
{
    char path[24];
    const int entry = lua_gettop(r->L);
    const uint32_t file_line = r->line;
    if (!lua_istable(r->L, entry)) {
        tc_read_mistake(r, "", "entries like { case = \"slow-leader\", finding = \"commit_latency\", … }", entry);
        return;
    }
    snprintf(path, sizeof path, "case#%u", number);
    e->line = r->line = tc_source_line(r->source, path, r->line);
    tc_read_api_keys(r, entry, "", "an entry of quarantine", TC_API_QUARANTINE);
    read_needed(r, entry, "case", e->name, sizeof e->name);
    read_needed(r, entry, "finding", e->finding, sizeof e->finding);
    read_needed(r, entry, "owner", e->owner, sizeof e->owner);
    if (!tc_read_date(r, entry, "expires", e->expires))
        read_needed(r, entry, "expires", e->expires, sizeof e->expires);
    tc_read_string(r, entry, "", "reason", e->reason, sizeof e->reason);
    if (!r->code && !e->owner[0])
        tc_read_fail(r, "owner", "owner: expected a person or a team, found \"\"");
    r->line = file_line;
}

/* Arguments: the table, the job. */
static int read_quarantine(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = &job->reader;
    struct tc_quarantine *q = job->quarantine;
    r->L = L;
    r->source = tc_declared_source(L, 1, &r->line);
    const lua_Unsigned count = lua_rawlen(L, 1);
    if (count > TC_QUARANTINE_MAX)
        tc_read_fail(r, "", "quarantine: expected at most %d entries", TC_QUARANTINE_MAX);
    if (count != tc_lua_keys(L, 1))
        tc_read_fail(r, "", "quarantine: expected a list of entries, { { case = …, finding = … }, … }");
    for (lua_Unsigned i = 0; i < count && !r->code; i++) {
        lua_rawgeti(L, 1, (lua_Integer)i + 1);
        read_entry(r, (uint32_t)i + 1, &q->entries[q->count++]);
        lua_settop(L, 2);
    }
    return 0;
}

int tc_quarantine_load(const char *lua_dir, const char *path, struct tc_quarantine *out, struct tc_error *err)
{
    struct tc_sandbox box = {0};
    struct tc_source source;
    struct job job = {.quarantine = out};
    memset(out, 0, sizeof *out);
    snprintf(out->path, sizeof out->path, "%s", path);
    int rc = tc_config_run(&box, &source, lua_dir, path, err);
    const char *kind = rc ? NULL : tc_declared_kind(box.L, -1);
    if (kind && strcmp(kind, "quarantine") == 0)
        rc = tc_config_read(&box, read_quarantine, &job.reader, &job, err);
    else if (!rc)
        rc = tc_error_set(err, TC_EUSAGE, "%s:1: expected 'return quarantine { … }', found %s", path,
                          kind ? kind : luaL_typename(box.L, -1));
    tc_sandbox_close(&box);
    tc_source_free(&source);
    return rc;
}
