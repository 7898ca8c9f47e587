#include "steps.h"

#include "oracles/facts/text.h"
#include "words.h"

#include <stdlib.h>
#include <string.h>

/* ---- tables of a script ---- */

/* A list of these ends with an entry without a name. */
struct member {
    const char *name;
    json_type type;
    bool is_required;
    const struct member *inner; /* of an object, or of each object in an array */
};

static const struct member match_members[] = {
    {"text", JSON_STRING, true, NULL},   {"time_ns", JSON_INTEGER, false, NULL},  {"node", JSON_INTEGER, false, NULL},
    {"view", JSON_INTEGER, false, NULL}, {"sequence", JSON_INTEGER, false, NULL}, {"from", JSON_INTEGER, false, NULL},
    {"to", JSON_INTEGER, false, NULL},   {"type", JSON_STRING, false, NULL},      {0},
};
static const struct member step_members[] = {
    {"file", JSON_STRING, true, NULL},
    {"line", JSON_INTEGER, true, NULL},
    {"verb", JSON_STRING, true, NULL},
    {"text", JSON_STRING, false, NULL},
    {"outcome", JSON_STRING, true, NULL},
    {"count", JSON_INTEGER, false, NULL},
    {"carried", JSON_INTEGER, false, NULL},
    {"begun_ns", JSON_INTEGER, false, NULL},
    {"why", JSON_STRING, false, NULL},
    {"found", JSON_OBJECT, false, match_members},
    {"nearest", JSON_OBJECT, false, match_members},
    {0},
};
static const struct member slot_members[] = {
    {"view", JSON_INTEGER, false, NULL},
    {"sequence", JSON_INTEGER, false, NULL},
    {"time_ns", JSON_INTEGER, true, NULL},
    {0},
};
static const struct member site_members[] = {
    {"file", JSON_STRING, true, NULL},
    {"line", JSON_INTEGER, true, NULL},
    {"name", JSON_STRING, true, NULL},
    {"near", JSON_STRING, false, NULL},
    {0},
};

static json_t *copy_object(const json_t *object, const struct member *members);

/* NULL if the value does not have the member's type, or is an array without a valid entry. */
static json_t *copy_value(json_t *value, const struct member *member)
{
    if (!value || json_typeof(value) != member->type || json_integer_value(value) < 0)
        return NULL;
    if (member->type != JSON_ARRAY)
        return member->inner ? copy_object(value, member->inner) : json_incref(value);
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(value) && i < TC_STEPS_KEPT_MAX; i++)
        json_array_append_new(list, copy_object(json_array_get(value, i), member->inner));
    if (json_array_size(list) > 0)
        return list;
    json_decref(list);
    return NULL;
}

/* NULL if a required member is missing, or all are. */
static json_t *copy_object(const json_t *object, const struct member *members)
{
    json_t *copy = json_object();
    bool is_complete = true;
    for (const struct member *member = members; member->name; member++)
        if (json_object_set_new(copy, member->name, copy_value(json_object_get(object, member->name), member)) != 0)
            is_complete &= !member->is_required;
    if (is_complete && json_object_size(copy) > 0)
        return copy;
    json_decref(copy);
    return NULL;
}

static json_t *import_table(const char *text, const struct member *members)
{
    json_error_t ignored;
    json_auto_t *table = tc_json_parse((struct tc_slice){(const uint8_t *)text, strlen(text)}, &ignored);
    json_t *copy = copy_object(table, members);
    return copy;
}

json_t *tc_steps_import(const char *table)
{
    static const struct member members[] = {
        {"slot", JSON_OBJECT, false, slot_members}, {"steps", JSON_ARRAY, true, step_members}, {0}};
    return import_table(table, members);
}

json_t *tc_unexecuted_import(const char *table)
{
    static const struct member members[] = {
        {"sites", JSON_ARRAY, false, site_members}, {"arguments", JSON_ARRAY, false, site_members}, {0}};
    return import_table(table, members);
}

/* ---- the verdict on the steps ---- */

const json_t *tc_steps_list(const json_t *result)
{
    return json_object_get(json_object_get(result, TC_STEPS_KEY), "steps");
}

const json_t *tc_steps_slot(const json_t *result)
{
    return json_object_get(json_object_get(result, TC_STEPS_KEY), "slot");
}

size_t tc_steps_measure_place(const char *text)
{
    const size_t file_len = strcspn(text, ":");
    const size_t digits = file_len > 0 && text[file_len] ? strspn(text + file_len + 1, "0123456789") : 0;
    return digits > 0 ? file_len + 1 + digits : 0;
}

/* `text` begins with "FILE:LINE". */
static json_int_t read_line(const char *text)
{
    return strtoll(text + strcspn(text, ":") + 1, NULL, 10);
}

bool tc_steps_is_claim(const json_t *claim)
{
    return tc_json_is(claim, "name", TC_STEPS_KEY) && tc_steps_measure_place(tc_json_string(claim, "text")) > 0;
}

/* That entry of a list of claims if it is open or broken, and not waived; else NULL. */
static const json_t *find_unmet(const json_t *claims)
{
    TC_JSON_EACH (claim, claims)
        if (tc_steps_is_claim(claim) && !tc_json_is(claim, "outcome", "shown") && !tc_json_true(claim, "waived"))
            return claim;
    return NULL;
}

const json_t *tc_steps_find_decisive(const json_t *result)
{
    const json_t *claim = find_unmet(json_object_get(result, "claims"));
    const char *text = tc_json_string(claim, "text");
    TC_JSON_EACH (step, claim ? tc_steps_list(result) : NULL) {
        if (tc_step_has_outcome(step, tc_json_string(claim, "outcome")) &&
            tc_json_integer(step, "line") == read_line(text) &&
            strncmp(tc_json_string(step, "file"), text, strcspn(text, ":")) == 0)
            return step;
    }
    return NULL;
}

const char *tc_steps_read_finding(const json_t *finding)
{
    static const char prefix[] = TC_STEPS_KEY ": "; /* as in oracles/checks.c */
    const char *text = tc_json_string(finding, "text");
    if (!tc_json_is(finding, "oracle", "checks") || strncmp(text, prefix, strlen(prefix)) != 0)
        return NULL;
    text += strlen(prefix);
    return tc_steps_measure_place(text) > 0 ? text : NULL;
}

json_t *tc_steps_locate(const json_t *result)
{
    const char *text = tc_json_string(find_unmet(json_object_get(result, "claims")), "text");
    const char *path = tc_json_string(result, "attack_path"), *slash = strrchr(path, '/');
    const size_t len = strcspn(text, ":");
    if (!*text)
        return NULL;
    if (slash && strlen(slash + 1) == len && strncmp(slash + 1, text, len) == 0)
        return json_pack("{ss sI}", "file", path, "line", read_line(text));
    return json_pack("{ss% sI}", "file", text, len, "line", read_line(text));
}

/* ---- one step ---- */

bool tc_step_has_outcome(const json_t *step, const char *outcome)
{
    return tc_json_is(step, "outcome", outcome);
}

bool tc_step_is_fault(const json_t *step)
{
    return !tc_json_is(step, "verb", "given") && !tc_json_is(step, "verb", "must") &&
           !tc_json_is(step, "verb", "never");
}

const char *tc_step_word(const json_t *step)
{
    static const char *const words[][2] = {
        {"shown", "passed"}, {"broken", "failed"}, {"unreached", "not reached"}, {"unused", "not needed"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (tc_step_has_outcome(step, words[i][0]))
            return words[i][1];
    return "inconclusive";
}

uint64_t tc_step_time_ns(const json_t *step)
{
    const uint64_t begun_ns = tc_json_ns(step, "begun_ns");
    const uint64_t found_ns = tc_json_ns(json_object_get(step, "found"), "time_ns");
    if (tc_step_is_fault(step) || found_ns == TC_NEVER_NS)
        return begun_ns;
    return begun_ns == TC_NEVER_NS || found_ns > begun_ns ? found_ns : begun_ns;
}

/* ---- sentences ---- */

void tc_step_describe_match(const json_t *step, const char *member, struct tc_buf *out)
{
    const json_t *match = json_object_get(step, member);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(match, "text"));
    if (tc_json_ns(match, "time_ns") != TC_NEVER_NS)
        tc_buf_format(out, ", at %.3f s", (double)tc_json_ns(match, "time_ns") / 1e9);
}

void tc_steps_describe_slot(const json_t *result, struct tc_buf *out)
{
    const json_t *slot = tc_steps_slot(result);
    const uint64_t view = tc_json_ns(slot, "view"), sequence = tc_json_ns(slot, "sequence");
    char place[160];
    struct tc_text t = tc_text_begin(place, sizeof place);
    if (view == TC_NEVER_NS && sequence == TC_NEVER_NS)
        return;
    tc_text_place(&t, tc_words_protocol(result), view == TC_NEVER_NS ? NULL : &view,
                  sequence == TC_NEVER_NS ? NULL : &sequence);
    tc_buf_format(out, "The steps count from the slot under test, which was %s.", place);
}

static void add_place(const json_t *site, struct tc_buf *out)
{
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(site, "file"));
    tc_buf_format(out, ":%lld", (long long)tc_json_integer(site, "line"));
}

static void describe_argument(const json_t *argument, struct tc_buf *out)
{
    add_place(argument, out);
    tc_buf_add(out, " read the argument `");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(argument, "name"));
    tc_buf_add(out, "`, which the attack does not declare");
    if (!*tc_json_string(argument, "near"))
        return;
    tc_buf_add(out, " (did you mean `");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(argument, "near"));
    tc_buf_add(out, "`?)");
}

static void describe_sites(const json_t *sites, struct tc_buf *out)
{
    const size_t count = json_array_size(sites);
    tc_buf_add(out, "the script never executed ");
    for (size_t i = 0; i < count; i++) {
        tc_buf_add(out, i == 0 ? "`" : i + 1 == count ? " and `" : ", `");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(json_array_get(sites, i), "name"));
        tc_buf_add(out, "` at ");
        add_place(json_array_get(sites, i), out);
    }
}

/* The arguments come first, because a misspelt one is often why a line was not executed. */
bool tc_unexecuted_describe(const json_t *result, size_t index, struct tc_buf *out)
{
    const json_t *table = json_object_get(result, TC_UNEXECUTED_KEY);
    const json_t *arguments = json_object_get(table, "arguments"), *sites = json_object_get(table, "sites");
    if (index < json_array_size(arguments))
        describe_argument(json_array_get(arguments, index), out);
    else if (index == json_array_size(arguments) && json_array_size(sites) > 0)
        describe_sites(sites, out);
    else
        return false;
    return true;
}
