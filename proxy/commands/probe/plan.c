/* Finds the probes, and lists their questions for a cluster.
 *
 * The library's probes with the tag `quick` come first, and the probes with the tag `slow` come last. */
#include "probe.h"

#include "lua/host/config/protocol_file.h"
#include "proxy/base/names.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* By the tags of a probe. */
enum cost { COST_QUICK = 0, COST_USUAL, COST_SLOW, COSTS };

struct planning {
    struct tc_probe_plan *plan;
    const char *lua_dir, *wanted;
    const struct tc_protocol *protocol;
    struct tc_cluster cluster;
    bool has_names;   /* the command names its probes */
    bool lacks_rules; /* a probe of the library was left out for that reason */
    json_t *by_cost;  /* the names of the library's probes, in an array for each cost */
    json_t *names;    /* as keys, NAME and PROBE/NAME of each question, even if it is not wanted */
    int status;
    struct tc_error *err;
};

void tc_probe_note(json_t **notes, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    json_t *note = tc_json_text(text);
    for (size_t i = 0; i < json_array_size(*notes); i++) {
        const json_t *old = json_array_get(*notes, i);
        if (json_equal(old, note)) {
            json_decref(note);
            return;
        }
    }
    if (!*notes)
        *notes = json_array();
    json_array_append_new(*notes, note);
}

json_t *tc_probe_answer(enum tc_answer answer, const char *detail)
{
    json_t *object = json_object();
    tc_json_set(object, "answer", tc_json_text(tc_answer_name(answer)));
    if (*detail)
        tc_json_set(object, "detail", tc_json_text(detail));
    return object;
}

void tc_probe_leave_open(json_t *answer, enum tc_reason reason, const char *detail)
{
    tc_json_set(answer, "answer", tc_json_text(tc_answer_name(TC_ANSWER_INCONCLUSIVE)));
    tc_json_set(answer, "reason", tc_json_text(tc_reason_name(reason)));
    tc_json_set(answer, "detail", tc_json_text(detail));
}

bool tc_probe_is_named(const struct tc_probe_plan *plan, const struct tc_probe_item *item, const char *list)
{
    char whole[2 * TC_NAME_MAX];
    snprintf(whole, sizeof whole, "%s/%s", plan->files[item->file].name, item->question.name);
    return tc_list_has(list, whole) || tc_list_has(list, item->question.name);
}

int tc_probe_check_names(const struct tc_probe_plan *plan, const char *option, const char *list, struct tc_error *err)
{
    for (const char *word = list; *word; word += strcspn(word, ","), word += *word == ',') {
        const size_t len = strcspn(word, ",");
        char name[2 * TC_NAME_MAX + 1];
        uint32_t at = 0;
        snprintf(name, sizeof name, "%.*s", (int)len, word);
        while (at < plan->item_count && !tc_probe_is_named(plan, &plan->items[at], name))
            at++;
        if (at == plan->item_count)
            return tc_error_set(err, TC_EUSAGE,
                                "--%s: there is no question '%.*s' for this cluster; --list in its place names them",
                                option, (int)len, word);
    }
    return 0;
}

static int add_items(struct planning *p, const struct tc_question *questions, uint32_t count)
{
    struct tc_probe_plan *plan = p->plan;
    const uint32_t first = plan->item_count;
    struct tc_probe_item *items = realloc(plan->items, ((size_t)first + count + 1) * sizeof *items);
    if (!items)
        return tc_error_set(p->err, TC_EMEMORY, "no memory for the questions");
    plan->items = items;
    for (uint32_t i = 0; i < count; i++) {
        struct tc_probe_item *item = &items[plan->item_count];
        *item = (struct tc_probe_item){.question = questions[i], .file = plan->file_count - 1, .unless = TC_PROBE_NONE};
        for (uint32_t k = first; k < plan->item_count; k++)
            if (items[k].question.number == questions[i].unless)
                item->unless = k;
        char whole[2 * TC_NAME_MAX];
        snprintf(whole, sizeof whole, "%s/%s", plan->files[item->file].name, item->question.name);
        json_object_set(p->names, whole, json_true());
        json_object_set(p->names, item->question.name, json_true());
        plan->item_count += !*p->wanted || tc_probe_is_named(plan, item, p->wanted);
    }
    return 0;
}

/* Adds the loaded probe, unless it does not fit the protocol. */
static int add_script(struct planning *p, struct tc_script *script, const char *operand)
{
    const struct tc_script_info *info = tc_script_info(script);
    const char *lacks = tc_script_is_probe(script) ? tc_protocol_lacks(p->protocol, info) : NULL;
    struct tc_question *questions = NULL;
    uint32_t count = 0;
    if (lacks) {
        tc_probe_note(&p->plan->notes, "probe %s was left out: it needs %s", info->name, lacks);
        return 0;
    }
    for (uint32_t i = 0; i < p->plan->file_count; i++)
        if (strcmp(p->plan->files[i].name, info->name) == 0)
            return tc_error_set(p->err, TC_EUSAGE, "%s: a probe named '%s' was given already, as %s", operand,
                                info->name, p->plan->files[i].operand);
    if (p->plan->file_count == TC_PROBE_FILES_MAX)
        return tc_error_set(p->err, TC_EUSAGE, "expected at most %d probes", TC_PROBE_FILES_MAX);
    struct tc_probe_file *file = &p->plan->files[p->plan->file_count++];
    snprintf(file->name, sizeof file->name, "%s", info->name);
    snprintf(file->path, sizeof file->path, "%s", info->path);
    snprintf(file->operand, sizeof file->operand, "%s", operand);
    int status = tc_script_questions(script, &questions, &count, p->err);
    if (status == 0)
        status = add_items(p, questions, count);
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
                                            .lua_dir = p->lua_dir,
                                            .protocol = p->protocol,
                                            .env = {.cluster = &p->cluster, .protocol = p->protocol}};
    int status = tc_script_find(p->lua_dir, "probes", operand, path, p->err);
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

static enum cost get_cost(const struct tc_script_info *info)
{
    for (uint32_t i = 0; i < info->tag_count; i++) {
        if (strcmp(info->tags[i], "quick") == 0)
            return COST_QUICK;
        if (strcmp(info->tags[i], "slow") == 0)
            return COST_SLOW;
    }
    return COST_USUAL;
}

static void list_library_probe(void *self, const struct tc_script_info *info)
{
    const struct planning *p = self;
    json_array_append_new(json_array_get(p->by_cost, get_cost(info)), tc_json_text(info->name));
}

static int add_library_probes(struct planning *p)
{
    int status = 0;
    p->by_cost = json_pack("[[],[],[]]");
    if (!p->by_cost || tc_script_each(p->lua_dir, "probes", list_library_probe, p) < 0)
        status = tc_error_set(p->err, TC_EUSAGE,
                              "cannot read %s/probes; --lua-dir must be the directory of the library", p->lua_dir);
    for (size_t cost = 0; cost < COSTS; cost++) {
        const json_t *names = json_array_get(p->by_cost, cost);
        for (size_t i = 0; status == 0 && i < json_array_size(names); i++)
            status = add_probe(p, json_string_value(json_array_get(names, i)));
    }
    json_decref(p->by_cost);
    return status;
}

/* A waiver may also name an oracle, a rule or a check, and a suite gives the same ones to all its cases. An unknown
 * name is therefore refused only if it misspells that of a question. */
static int check_waivers(const struct planning *p)
{
    for (const char *word = p->plan->waived; word && *word; word += strcspn(word, ","), word += *word == ',') {
        char name[2 * TC_NAME_MAX + 1];
        const char *question;
        const json_t *ignored;
        snprintf(name, sizeof name, "%.*s", (int)strcspn(word, ","), word);
        json_object_foreach(p->names, question, ignored)
        {
            if (tc_is_misspelling(name, question) && !json_object_get(p->names, name))
                return tc_error_set(p->err, TC_EUSAGE, "--waive: there is no question '%s'; did you mean '%s'?", name,
                                    question);
        }
    }
    return 0;
}

int tc_probe_plan(const char *lua_dir, const struct tc_scenario *scenario, const char *const *names, size_t name_count,
                  const char *wanted, struct tc_probe_plan *plan, struct tc_error *err)
{
    struct planning p = {.plan = plan,
                         .lua_dir = lua_dir,
                         .wanted = wanted,
                         .protocol = tc_protocol_find(scenario->cluster.protocol),
                         .cluster = scenario->cluster.cluster,
                         .has_names = name_count > 0,
                         .err = err};
    if (!p.protocol)
        return tc_error_set(err, TC_EUSAGE, "no protocol '%s'; 'turncoat list protocols' names them",
                            scenario->cluster.protocol);
    tc_cluster_defaults(&p.cluster);
    p.names = json_object();
    if (name_count == 0)
        p.status = add_library_probes(&p);
    for (size_t i = 0; p.status == 0 && i < name_count; i++)
        p.status = add_probe(&p, names[i]);
    if (p.status == 0)
        p.status = check_waivers(&p);
    json_decref(p.names);
    if (p.status == 0 && p.lacks_rules && (p.has_names || (plan->file_count == 0 && !plan->has_map)))
        return tc_error_set(err, TC_EUSAGE,
                            "the library's questions follow from a protocol's rules, and %s has none: add `rules = "
                            "pbft {}` (or ibft, hotstuff, tendermint) to %s; 'turncoat help rules' explains them. "
                            "'turncoat probe reactions' needs none",
                            p.protocol->name,
                            p.protocol->files.path && !p.protocol->is_undecoded
                                ? p.protocol->files.path
                                : "a protocol file, which 'turncoat init' writes");
    return p.status < 0 ? p.status : tc_probe_check_names(plan, "ask", wanted, err);
}

void tc_probe_plan_free(struct tc_probe_plan *plan)
{
    for (uint32_t i = 0; i < plan->item_count; i++) {
        json_decref(plan->items[i].answer);
        json_decref(plan->items[i].first);
    }
    free(plan->items);
    json_decref(plan->notes);
    memset(plan, 0, sizeof *plan);
}
