/* turncoat help api --lua: lua/host/api/api.def as annotations (LuaCATS) for the Lua language server, which then
 * completes and checks attacks, scenarios and cluster files in an editor. The output is a Lua file that is never run.
 */
#include "command.h"

#include "lua/host/api/api.h"
#include "proxy/base/names.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define FIELD_VALUE "string|turncoat.Nil"

/* Scopes whose rows are the members of one class. */
static const struct {
    const char *name;
    bool is_written; /* in a file, where members may be left out */
} classes[TC_API_SCOPE_COUNT] = {
    [TC_API_ATTACK] = {"Attack", true},
    [TC_API_HANDLER] = {"Attack", true},
    [TC_API_CONTEXT] = {"Context", false},
    [TC_API_PATTERN] = {"Pattern", true},
    [TC_API_MATCH] = {"Match", false},
    [TC_API_MESSAGE] = {"Message", false},
    [TC_API_EVENT] = {"Event", false},
    [TC_API_PROBE] = {"Probe: turncoat.Attack", true},
    [TC_API_QUESTION] = {"Question", true},
    [TC_API_SCENARIO] = {"Scenario", true},
    [TC_API_CLUSTER] = {"Cluster: turncoat.Replica", true}, /* what holds for all replicas may stand in the cluster */
    [TC_API_REPLICA] = {"Replica", true},
    [TC_API_TLS] = {"Tls", true},
    [TC_API_LOAD] = {"Load", true},
    [TC_API_SIGNATURES] = {"Signatures", true},
    [TC_API_LINKS] = {"Links", true},
    [TC_API_NETWORK] = {"Network: turncoat.Links", true},
    [TC_API_REGIONS] = {"Regions", true},
    [TC_API_DISK] = {"Disk", true},
    [TC_API_CLOCK] = {"Clock", true},
    [TC_API_SWEEP] = {"Sweep", true},
    [TC_API_SUITE] = {"Suite: turncoat.Entry", true}, /* what holds for all entries may stand in the suite */
    [TC_API_ENTRY] = {"Entry", true},
    [TC_API_KNOWN] = {"KnownFinding", true},
    [TC_API_QUARANTINE] = {"Quarantined", true},
    [TC_API_PROTOCOL] = {"Protocol", true},
    [TC_API_SAYING] = {"Saying", true},
    [TC_API_SIGN] = {"Sign", true},
    [TC_API_STACK] = {"Stack", true},
    [TC_API_FORK] = {"Fork", true},
    [TC_API_FORK_MESSAGE] = {"ForkMessage", true},
    [TC_API_FRAME] = {"Frame", true},
    [TC_API_RULES] = {"Rules", true},
    [TC_API_MODEL] = {"Model: turncoat.Protocol", true},
    [TC_API_NODE] = {"ModelNode", false},
};

struct pair {
    const char *word, *type;
};

/* What a row gives, and what a parameter of this name is. Of others nothing is claimed ("any"): a type that is too
 * narrow would be reported as a mistake in a correct script. */
static const struct pair result_types[] = {
    {"string", "string"},
    {"number", "number"},
    {"seconds", "number"},
    {"bytes", "number"},
    {"boolean", "boolean"},
    {"table", "table"},
    {"node", "turncoat.Node"},
    {"node or nil", "turncoat.Node?"},
    {"list of nodes", "turncoat.Node[]"},
    {"{ [node] = true }", "table<turncoat.Node, true>"},
    {"action", "turncoat.Verdict"},
    {"an action or nothing", "turncoat.Verdict?"},
    {"message", "turncoat.Message"},
    {"list of messages", "turncoat.Message[]"},
    {"message, or nil and why", "turncoat.Message?, string?"},
    {"string of bytes, or nil and why", "string?, string?"},
    {"boolean [, why]", "boolean, string?"},
    {"string of 64 hexadecimal digits, or NIL", FIELD_VALUE},
    {"as m.value", FIELD_VALUE},
    {"latency", "turncoat.Latency"},
    {"boolean or nil", "boolean?"},
    {"fault", "turncoat.Fault"},
    {"match", "turncoat.Match"},
    {"function of a message", "fun(m: turncoat.Message): boolean"},
    {"function of a message or event", "fun(m: turncoat.Message|turncoat.Event|turncoat.Match): any"},
    {"numbers", "number|number[]|{ min: number?, max: number? }|\"any\""},
    {"names", "string|string[]"},
    {"node or nodes", "turncoat.Node|turncoat.Node[]|table<turncoat.Node, true>"},
    {"values", FIELD_VALUE "|(" FIELD_VALUE ")[]"},
};
static const struct pair parameter_types[] = {
    {"c", "turncoat.Context"},
    {"m", "turncoat.Message"},
    {"e", "turncoat.Event"},
    {"a", "table<string, any>"},
    {"seconds", "number"},
    {"window", "number"},
    {"copies", "number"},
    {"why", "string"},
    {"text", "string?"},
    {"name", "string"},
    {"phase", "string"},
    {"options", "table"},
    {"pattern", "turncoat.Pattern"},
    {"expected", "turncoat.Pattern"},
    {"fault", "turncoat.Fault"},
    {"change", "{ value: (" FIELD_VALUE ")?, view: number?, sequence: number? }|fun(m: turncoat.Message): ..."},
    {"node", "turncoat.Node"},
    {"replica", "turncoat.Node"},
    {"timer", "string|fun(c: turncoat.Context, a: table<string, any>): any"},
};

/* Tables that have a class of their own, by the key in a scenario or cluster. */
static const struct pair table_types[] = {
    {"load", "turncoat.Load"},          {"links", "turncoat.Links"},     {"network", "turncoat.Network"},
    {"disk", "turncoat.Disk"},          {"clocks", "turncoat.Clock[]"},  {"sweep", "turncoat.Sweep"},
    {"replicas", "turncoat.Replica[]"}, {"cluster", "turncoat.Cluster"},
};

/* Functions of Lua itself, which the language server knows. */
static const char *const lua_globals[] = {"math",         "string",   "table",  "utf8",    "assert", "error",
                                          "getmetatable", "ipairs",   "next",   "pairs",   "pcall",  "rawequal",
                                          "rawget",       "rawlen",   "rawset", "require", "select", "setmetatable",
                                          "tonumber",     "tostring", "type"};

/* Globals whose signatures are not those of functions with parameters. */
static const struct pair declared_globals[] = {
    {"NIL", "---@type turncoat.Nil\nNIL = nil"},
    {"attack", "---@class turncoat.Attacks\n---@field use fun(name: string): any\n"
               "---@overload fun(name: string): fun(attack: turncoat.Attack): table\nattack = {}"},
    {"scenario",
     "---@param name string\n---@return fun(scenario: turncoat.Scenario): table\nfunction scenario(name) end"},
    {"model", "---@param name string\n---@return fun(model: turncoat.Model): table\nfunction model(name) end"},
    {"protocol", "---@alias turncoat.Fields table<string, any>\n---@param name string\n"
                 "---@return fun(protocol: turncoat.Protocol|turncoat.Fork): table\nfunction protocol(name) end"},
    {"suite", "---@param name string\n---@return fun(suite: turncoat.Suite): table\nfunction suite(name) end"},
    {"probe", "---@class turncoat.Probes\n---@field use fun(name: string): any\n"
              "---@overload fun(name: string): fun(probe: turncoat.Probe): table\nprobe = {}"},
    {"any", "---@param premises table\n---@return table\nfunction any(premises) end\nall = any"},
    {"function", "---@alias turncoat.Predicate fun(m: table, step: table): boolean?"}, /* a premise, and no global */
    {"finding", "---@param facts turncoat.KnownFinding\n---@return table\nfunction finding(facts) end"},
    {"quarantine", "---@param list turncoat.Quarantined[]\n---@return table\nfunction quarantine(list) end"},
    {"cluster", "---@param cluster turncoat.Cluster\n---@return turncoat.Cluster\nfunction cluster(cluster) end"},
    {"reference", "---@param cluster turncoat.Cluster\n---@return turncoat.Cluster\nfunction reference(cluster) end"},
    {"load", "---@param file string\n---@return turncoat.Cluster\nfunction load(file) end"},
    {"regions",
     "---@param regions turncoat.Regions|string[]\n---@return turncoat.Latency\nfunction regions(regions) end"},
};

#define FIND(pairs, word) find_type(pairs, sizeof(pairs) / sizeof *(pairs), word)

static const char *find_type(const struct pair *pairs, size_t count, const char *word)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(pairs[i].word, word) == 0)
            return pairs[i].type;
    return NULL;
}

static const char *get_type(const struct pair *pairs, size_t count, const char *word)
{
    const char *type = find_type(pairs, count, word);
    return type ? type : "any";
}

#define GET(pairs, word) get_type(pairs, sizeof(pairs) / sizeof *(pairs), word)

#define PARAMETERS_MAX 8

struct parameters {
    struct {
        char name[32];
        bool is_optional;
    } items[PARAMETERS_MAX];
    size_t count;
    bool is_loose; /* the call has several forms */
};

/* Adds "seconds", "{ from = node }" or "function or name". */
static void add_parameter(struct parameters *out, const char *text, size_t len, bool is_optional)
{
    while (len > 0 && strchr(" []", *text))
        text++, len--;
    while (len > 0 && strchr(" []", text[len - 1]))
        len--;
    const bool is_closed = out->count > 0 && strcmp(out->items[out->count - 1].name, "...") == 0;
    if (len == 0 || out->count == PARAMETERS_MAX || is_closed)
        return;
    const bool is_table = *text == '{';
    const bool is_name = !is_table && !memchr(text, ' ', len) && isalpha((unsigned char)*text);
    snprintf(out->items[out->count].name, sizeof out->items[0].name, "%.*s", is_name ? (int)len : 31,
             is_name                                       ? text
             : is_table                                    ? "options"
             : strncmp(text, "function or name", len) == 0 ? "timer"
             : strncmp(text, "…", 3) == 0                  ? "..."
                                                           : "value");
    out->items[out->count++].is_optional = is_optional;
}

/* The parameters in a signature, such as "delay(seconds [, why])", "m:with{ view = … }". */
static struct parameters read_parameters(const char *signature)
{
    struct parameters out = {.count = 0};
    const char *at = signature + strcspn(signature, "({"), *start = at + 1;
    int depth = 1;
    bool is_optional = false;
    if (*at == '{') {
        add_parameter(&out, at, 1, true);
        out.is_loose = strchr(at, '(') != NULL;
        if (out.is_loose)
            add_parameter(&out, "…", strlen("…"), true);
        return out;
    }
    for (at += *at != 0; *at && depth > 0; at++) {
        const bool ends = depth == 1 && strchr("),[", *at);
        if (ends) {
            add_parameter(&out, start, (size_t)(at - start), is_optional);
            start = at + 1;
        }
        is_optional |= *at == '[';
        depth += strchr("({", *at) != NULL;
        depth -= strchr(")}", *at) != NULL;
    }
    out.is_loose = strchr(at, '(') || strchr(at, '{');
    if (out.is_loose)
        add_parameter(&out, "…", strlen("…"), true);
    return out;
}

static void print_text(const char *lead, const struct tc_api_row *row)
{
    printf("%s`%s`%s%s. %.*s\n", lead, row->signature, *row->gives ? " → " : "", row->gives,
           (int)strcspn(row->text, "\n"), row->text); /* the first paragraph */
}

/* "function turncoat.Context:leader(view) end" with its annotations; `owner` is "" for a global. */
static void print_function(const struct tc_api_row *row, const char *owner)
{
    const struct parameters list = read_parameters(row->signature);
    print_text("---", row);
    for (size_t i = 0; i < list.count; i++)
        printf("---@param %s%s %s\n", list.items[i].name, list.items[i].is_optional || list.is_loose ? "?" : "",
               list.is_loose ? "any" : GET(parameter_types, list.items[i].name));
    if (row->scope == TC_API_COMPUTE && strcmp(row->gives, "bytes") == 0) /* elsewhere they are a size */
        printf("---@return string\n");
    else if (*row->gives)
        printf("---@return %s\n", GET(result_types, row->gives));
    printf("function %s%s(", owner, row->name);
    for (size_t i = 0; i < list.count; i++)
        printf("%s%s", i ? ", " : "", list.items[i].name);
    printf(") end\n\n");
}

/* The type of a member that an author writes, by the example in the signature: `before = 2` is a number. */
static void print_written_type(const struct tc_api_row *row)
{
    const char *value = strstr(row->signature, " = ");
    const bool has_tables = row->scope == TC_API_SCENARIO || row->scope == TC_API_CLUSTER;
    const char *table = has_tables ? FIND(table_types, row->name) : NULL;
    value = value ? value + 3 : "";
    if (row->scope == TC_API_HANDLER) {
        const struct parameters list = read_parameters(value);
        printf("fun(");
        for (size_t i = 0; i < list.count; i++)
            printf("%s%s: %s", i ? ", " : "", list.items[i].name, GET(parameter_types, list.items[i].name));
        printf(")%s%s", *row->gives ? ": " : "", *row->gives ? GET(result_types, row->gives) : "");
    } else if (table && !(strcmp(row->name, "network") == 0 && *value == '"')) {
        printf("%s", table);
    } else {
        const bool has_forms = strstr(value, " or ") || row->scope == TC_API_REPLICA || /* also a function of the id */
                               row->scope == TC_API_ENTRY; /* also one value in place of a list */
        printf("%s", has_forms                        ? "any"
                     : *value == '"'                  ? "string"
                     : *value == '{'                  ? "table"
                     : isdigit((unsigned char)*value) ? "number"
                     : strncmp(value, "true", 4) == 0 ? "boolean"
                                                      : "any");
    }
}

static void print_field(const struct tc_api_row *row)
{
    printf("---@field %s%s ", row->name, classes[row->scope].is_written ? "?" : "");
    if (classes[row->scope].is_written && row->scope != TC_API_PATTERN)
        print_written_type(row);
    else
        printf("%s", GET(result_types, row->gives));
    print_text(" ", row);
}

static bool is_method(const struct tc_api_row *row)
{
    return row->signature[0] && row->signature[1] == ':';
}

/* A class with the fields, then its methods. A scope may continue the class of the one before. */
static void print_class(enum tc_api_scope scope)
{
    const char *name = classes[scope].name;
    char owner[64];
    printf("---%s\n---@class turncoat.%s\n", tc_api_scope_title(scope), name);
    if (scope == TC_API_PATTERN)
        printf("---@field [1]? turncoat.Name|turncoat.Name[]\n");
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope && !is_method(row))
            print_field(row);
    snprintf(owner, sizeof owner, "turncoat_%s", name);
    if (classes[scope].is_written) {
        printf("\n");
        return;
    }
    printf("local %s = {}\n\n", owner);
    strcat(owner, ":");
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope && is_method(row))
            print_function(row, owner);
}

static void print_global(const struct tc_api_row *row)
{
    const char *declared = FIND(declared_globals, row->name);
    for (size_t i = 0; row->scope == TC_API_GLOBAL && i < sizeof lua_globals / sizeof *lua_globals; i++)
        if (strcmp(lua_globals[i], row->name) == 0)
            return;
    if (declared) {
        print_text("---", row);
        printf("%s\n\n", declared);
    } else {
        print_function(row, "");
    }
}

void tc_help_lua(void)
{
    printf("---@meta\n"
           "-- turncoat %s: what attacks, scenarios and cluster files can use, for the Lua language server. Made by\n"
           "-- 'turncoat help api --lua'; it is never run.\n\n"
           "---@alias turncoat.Node number replicas from 0, clients from 128\n"
           "---@class turncoat.Verdict\n---@class turncoat.Latency\n---@class turncoat.Nil\n---@class turncoat.Fault\n"
           "---@alias turncoat.Name string|\"prepare\"|\"commit\"|\"decide\"|\"view\"",
           TC_VERSION);
    for (int kind = 0; kind < TC_KIND_COUNT; kind++)
        printf("|\"%s\"", tc_kind_name((enum tc_kind)kind));
    printf("\n\n");
    for (int scope = 0; scope < TC_API_SCOPE_COUNT; scope++)
        if (classes[scope].name)
            print_class((enum tc_api_scope)scope);
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (!classes[row->scope].name)
            print_global(row);
}
