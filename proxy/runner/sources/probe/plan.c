/* Finds the probes, and lists their questions for a cluster.
 *
 * The library's probes with the tag `quick` come first, and the probes with the tag `slow` come last. */
#include "probe.h"

#include "lua/host/api/probe.h"
#include "lua/host/config/protocol_file.h"
#include "proxy/base/names.h"
#include "proxy/run/repeat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct planning {
    const struct tc_probe_choice *choice;
    const struct tc_protocol *protocol;
    struct tc_cluster cluster;
    bool has_names;   /* the command names its probes */
    bool lacks_rules; /* a probe of the library was left out for that reason */
    json_t *questions, *notes;
    json_t *operands; /* by the names of the probes that were added */
    json_t *names;    /* as keys, NAME and PROBE/NAME of each question, even if it is not wanted */
    struct tc_error *err;
};

bool tc_probe_is_named(const json_t *question, const char *list)
{
    char whole[2 * TC_NAME_MAX];
    snprintf(whole, sizeof whole, "%s/%s", tc_json_string(question, "probe"), tc_json_string(question, "name"));
    return tc_list_has(list, whole) || tc_list_has(list, tc_json_string(question, "name"));
}

int tc_probe_check_names(const json_t *questions, const char *option, const char *list, struct tc_error *err)
{
    for (const char *word = list; *word; word += strcspn(word, ","), word += *word == ',') {
        const size_t len = strcspn(word, ",");
        char name[2 * TC_NAME_MAX + 1];
        size_t at = 0;
        snprintf(name, sizeof name, "%.*s", (int)len, word);
        while (at < json_array_size(questions) && !tc_probe_is_named(json_array_get(questions, at), name))
            at++;
        if (at == json_array_size(questions))
            return tc_error_set(err, TC_EUSAGE,
                                "--%s: there is no question '%.*s' for this cluster; --list in its place names them",
                                option, (int)len, word);
    }
    return 0;
}

/* `first` is the index of its probe's first question. */
static void add_question(struct planning *p, const struct tc_script_info *probe, const char *operand, size_t first,
                         const struct tc_question *given)
{
    char whole[2 * TC_NAME_MAX], path[PATH_MAX], unless[16];
    json_auto_t *question = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b}", "probe", tc_json_text(probe->name), "path",
        tc_json_text(probe->path), "operand", tc_json_text(tc_repeat_resolve(operand, path)), "name",
        tc_json_text(given->name), "text", tc_json_text(given->text), "group", tc_json_text(given->group), "number",
        json_sprintf("%u", given->number), "is_alone", given->is_alone, "restarts", given->restarts);
    snprintf(unless, sizeof unless, "%u", given->unless);
    for (size_t k = first; k < json_array_size(p->questions); k++)
        if (tc_json_is(json_array_get(p->questions, k), "number", unless))
            tc_json_set(question, "unless", tc_json_count(k));
    snprintf(whole, sizeof whole, "%s/%s", probe->name, given->name);
    json_object_set(p->names, whole, json_true());
    json_object_set(p->names, given->name, json_true());
    if (!*p->choice->wanted || tc_probe_is_named(question, p->choice->wanted))
        json_array_append(p->questions, question);
}

/* Adds the loaded probe, unless it does not fit the protocol. */
static int add_script(struct planning *p, struct tc_script *script, const char *operand)
{
    const struct tc_script_info *info = tc_script_info(script);
    const char *lacks = tc_script_is_probe(script) ? tc_protocol_lacks(p->protocol, info) : NULL;
    const size_t first = json_array_size(p->questions);
    struct tc_question *questions = NULL;
    uint32_t count = 0;
    if (lacks) {
        json_array_append_new(p->notes, json_sprintf("probe %s was left out: it needs %s", info->name, lacks));
        return 0;
    }
    if (tc_json_has(p->operands, info->name))
        return tc_error_set(p->err, TC_EUSAGE, "%s: a probe named '%s' was given already, as %s", operand, info->name,
                            tc_json_string(p->operands, info->name));
    tc_json_set(p->operands, info->name, tc_json_text(operand));
    const int status = tc_script_questions(script, &questions, &count, p->err);
    for (uint32_t i = 0; status == 0 && i < count; i++)
        add_question(p, info, operand, first, &questions[i]);
    free(questions);
    return status;
}

/* A probe of the library asks by the protocol's rules, or by the family that it `needs`. One that was asked for by its
 * name gets a note if it does not fit. */
static bool is_for_protocol(struct planning *p, const struct tc_script_info *info)
{
    if (info->need_count > 0)
        return p->has_names || !tc_protocol_lacks(p->protocol, info);
    p->lacks_rules |= !p->protocol->rules;
    return p->protocol->rules;
}

static int add_probe(struct planning *p, const char *operand)
{
    char path[TC_PATH_MAX];
    struct tc_script *script = NULL;
    const struct tc_script_config config = {.path = path,
                                            .lua_dir = p->choice->lua_dir,
                                            .protocol = p->protocol,
                                            .env = {.cluster = &p->cluster, .protocol = p->protocol}};
    int status = tc_script_find(p->choice->lua_dir, "probes", operand, path, p->err);
    if (status == 0)
        status = tc_script_load(&config, &script, p->err);
    if (status == 0 && (tc_script_is_path(operand) || is_for_protocol(p, tc_script_info(script))))
        status = add_script(p, script, operand);
    tc_script_free(script);
    if (status != TC_ESCRIPT)
        return status;
    /* Nothing has run yet, so it is a mistake in a file, as in a scenario. */
    char text[TC_ERROR_TEXT_MAX];
    tc_probe_shorten_error(p->err->text, text);
    return tc_error_set(p->err, TC_EUSAGE, "%s", text);
}

static void list_library_probe(void *by_cost, const struct tc_script_info *info)
{
    size_t cost = 1;
    for (uint32_t i = 0; cost == 1 && i < info->tag_count; i++)
        cost = 1 + (strcmp(info->tags[i], "slow") == 0) - (strcmp(info->tags[i], "quick") == 0);
    json_array_append_new(json_array_get(by_cost, cost), tc_json_text(info->name));
}

/* The names of the library's probes, which the caller releases. NULL: they cannot be read. */
static json_t *list_library(const char *lua_dir)
{
    json_auto_t *by_cost = json_pack("[[],[],[]]");
    json_t *names =
        by_cost && tc_script_each(lua_dir, "probes", list_library_probe, by_cost) >= 0 ? json_array() : NULL;
    for (size_t cost = 0; cost < json_array_size(by_cost); cost++)
        json_array_extend(names, json_array_get(by_cost, cost));
    return names;
}

/* A waiver may also name an oracle, a rule or a check, and a suite gives the same ones to all its cases. An unknown
 * name is therefore refused only if it misspells that of a question. */
static int check_waivers(const struct planning *p)
{
    for (const char *word = p->choice->waived; *word; word += strcspn(word, ","), word += *word == ',') {
        char name[2 * TC_NAME_MAX + 1];

        snprintf(name, sizeof name, "%.*s", (int)strcspn(word, ","), word);
        TC_JSON_KEYS (question, p->names) {
            if (tc_is_misspelling(name, question) && !json_object_get(p->names, name))
                return tc_error_set(p->err, TC_EUSAGE, "--waive: there is no question '%s'; did you mean '%s'?", name,
                                    question);
        }
    }
    return 0;
}

int tc_probe_plan(const struct tc_probe_choice *choice, json_t *questions, json_t *notes, struct tc_error *err)
{
    json_auto_t *operands = json_object(), *names = json_object();
    struct planning p = {.choice = choice,
                         .protocol = tc_protocol_find(choice->scenario->cluster.protocol),
                         .cluster = choice->scenario->cluster.cluster,
                         .has_names = json_array_size(choice->probes) > 0,
                         .questions = questions,
                         .notes = notes,
                         .operands = operands,
                         .names = names,
                         .err = err};
    if (!p.protocol)
        return tc_error_set(err, TC_EUSAGE, "no protocol '%s'; 'turncoat list protocols' names them",
                            choice->scenario->cluster.protocol);
    tc_cluster_defaults(&p.cluster);
    json_auto_t *probes = p.has_names ? json_deep_copy(choice->probes) : list_library(choice->lua_dir);
    if (!probes)
        return tc_error_set(err, TC_EUSAGE, "cannot read %s/probes; --lua-dir must be the directory of the library",
                            choice->lua_dir);
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(probes); i++)
        status = add_probe(&p, json_string_value(json_array_get(probes, i)));
    if (status == 0)
        status = check_waivers(&p);
    if (status == 0 && p.lacks_rules && (p.has_names || (json_object_size(operands) == 0 && !choice->has_map)))
        return tc_error_set(err, TC_EUSAGE,
                            "the library's questions follow from a protocol's rules, and %s has none: add `rules = "
                            "pbft {}` (or ibft, hotstuff, tendermint) to %s; 'turncoat help rules' explains them. "
                            "'turncoat probe reactions' needs none",
                            p.protocol->name,
                            p.protocol->files.path && !p.protocol->is_undecoded
                                ? p.protocol->files.path
                                : "a protocol file, which 'turncoat init' writes");
    return status < 0 ? status : tc_probe_check_names(questions, "ask", choice->wanted, err);
}
