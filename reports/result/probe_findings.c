/* Lists the findings of a probe.
 *
 * What an oracle has found keeps the id that its run gave it. The id of an accepted message names the question, or the
 * type, field and variant. It has no replica, slot or scene, because a missing check shows in many of them. */
#include "questions.h"

#include "oracles/facts/oracle.h"
#include "proxy/base/random.h"
#include "reactions.h"
#include "reports/findings/known.h"
#include "reports/page/found_run.h"
#include "reports/replica_names.h"

#include <string.h>

#define DIGEST_BYTES 10 /* at the end of an id that is too long: a space, eight digits and the NUL */

/* ---- identities ---- */

static bool is_question(const json_t *item)
{
    return tc_json_has(item, "answer") && !tc_json_has(item, "scene");
}

static bool is_crashed_question(const json_t *question)
{
    return tc_answer_of(question) == TC_ANSWER_STUCK && tc_json_is(question, "oracle", "crashes");
}

/* Variants that one comparison refuses share a name. Of a pair, only the signature that goes unchecked counts. */
static void add_accepted_variant(const json_t *finding, struct tc_buf *out)
{
    const char *variant = tc_json_string(finding, "variant"), *guard = strchr(variant, '&');
    if (strcmp(variant, "earlier") == 0)
        variant = "wrong";
    else if (strcmp(variant, "zero") == 0)
        variant = "-1";
    tc_buf_format(out, "reactions/%s %s ", tc_json_string(finding, "type"), tc_json_string(finding, "field"));
    if (guard)
        tc_buf_format(out, "leaves %s unchecked", guard + 1);
    else
        tc_buf_format(out, "%s accepted", variant);
}

static void add_change(const json_t *cell, struct tc_buf *out)
{
    if (tc_json_has(cell, "id"))
        tc_buf_format(out, TC_FOUND_CHANGED "%s", tc_json_string(cell, "id"));
    else
        tc_buf_format(out, TC_FOUND_CHANGED "%s %s now %s", tc_json_string(cell, "type"),
                      tc_json_string(cell, tc_cell_is_of_type(cell) ? "variant" : "field"),
                      tc_json_string(cell, "answer"));
}

/* The last two branches are for results that have no ids. */
static void add_whole_id(const json_t *item, struct tc_buf *out)
{
    if (tc_reactions_is_cell(item))
        add_change(item, out);
    else if (is_question(item) && !is_crashed_question(item))
        tc_buf_format(out, "probe/%s %s %s", tc_json_string(item, "probe"), tc_json_string(item, "name"),
                      tc_json_string(item, "answer"));
    else if (tc_json_has(item, "id"))
        tc_buf_add(out, tc_json_string(item, "id"));
    else if (tc_json_is(item, "answer", "accepted"))
        add_accepted_variant(item, out);
    else if (tc_reactions_is_finding(item))
        tc_buf_format(out, "reactions/%s %s", tc_json_string(item, "name"), tc_json_string(item, "field"));
    else
        tc_buf_format(out, "%s/%s%s%s", tc_json_string(item, "oracle"), tc_json_string(item, "rule"),
                      *tc_json_string(item, "rule") ? " " : "",
                      tc_json_string(item, is_question(item) ? "name" : "cause"));
}

void tc_probe_add_id(const json_t *item, struct tc_buf *out)
{
    TC_AUTO(tc_buf) whole = {0};
    add_whole_id(item, &whole);
    for (size_t i = 0; i < whole.len; i++)
        if ((unsigned char)whole.data[i] < ' ')
            whole.data[i] = ' ';
    if (whole.len < TC_IDENTITY_MAX) {
        tc_buf_add(out, tc_buf_get(&whole));
    } else {
        const uint64_t digest = tc_random_mix_bytes(0, (struct tc_slice){(const uint8_t *)whole.data, whole.len});
        int len = TC_IDENTITY_MAX - DIGEST_BYTES;
        while (len > 0 && (whole.data[len] & 0xc0) == 0x80) /* inside a character */
            len--;
        tc_buf_format(out, "%.*s %08x", len, whole.data, (unsigned)digest);
    }
}

bool tc_probe_has_same_id(const json_t *item, const json_t *other)
{
    TC_AUTO(tc_buf) id = {0}, other_id = {0};
    tc_probe_add_id(item, &id);
    tc_probe_add_id(other, &other_id);
    return strcmp(tc_buf_get(&id), tc_buf_get(&other_id)) == 0;
}

bool tc_probe_is_known(const json_t *item)
{
    TC_AUTO(tc_buf) id = {0};
    tc_probe_add_id(item, &id);
    return tc_known_has(tc_buf_get(&id));
}

/* ---- the list ---- */

bool tc_probe_is_grave(const json_t *finding)
{
    return tc_found_harm(finding) == TC_HARM_FORK || tc_found_harm(finding) == TC_HARM_CRASH;
}

static enum tc_harm choose_harm(const json_t *item)
{
    if (tc_json_is(item, "answer", "accepted") || tc_cell_compare_count(item) < 0)
        return TC_HARM_FORGERY;
    if (tc_json_is(item, "answer", "crashes") || is_crashed_question(item))
        return TC_HARM_CRASH;
    if (tc_json_has(item, "scene"))
        return TC_HARM_OTHER;
    return is_question(item) ? TC_HARM_HALT : tc_found_harm(item);
}

static void add_explanation(const json_t *result, const json_t *item, struct tc_found *found)
{
    TC_AUTO(tc_summary) summary = {0};
    tc_probe_explain(result, item, &summary);
    if (tc_json_true(item, "unconfirmed"))
        tc_buf_add(&summary.happened, " The probe ended before a second run could confirm this.");
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.headline), &found->headline);
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.happened), &found->happened);
    tc_buf_add(&found->status, tc_buf_get(&summary.changed));
    tc_buf_add(&found->check, tc_buf_get(tc_reactions_is_cell(item) ? &summary.means : &summary.check));
    if (summary.intended.len > 0)
        tc_buf_format(&found->check, " To accept the change, run: %s", tc_buf_get(&summary.intended));
}

static const char *get_waiver_name(const json_t *item)
{
    if (tc_json_has(item, "name"))
        return tc_json_string(item, "name");
    return tc_json_string(item, tc_json_is(item, "oracle", "checks") ? "cause" : "rule");
}

/* One crash can be the answer to a question, or a finding beside it, and questions differ in their staging. Which of
 * them shows it depends on what is known, so all that a probe has provoked counts as the work of its traitor. */
static tc_mixes choose_mixes(const json_t *item)
{
    const bool is_answer = is_question(item) || tc_json_has(item, "scene");
    const bool had_faults = is_answer || tc_found_read_mixes(item) != TC_MIX_BIT(0);
    return TC_MIX_BIT(tc_mix_of(had_faults ? TC_FAULT_TRAITOR : 0, 0, false));
}

static void add_item(const json_t *result, const char *dir, const json_t *item, struct tc_found_list *list)
{
    struct tc_found found = {.harm = choose_harm(item),
                             .state = tc_json_true(item, "waived") ? TC_FOUND_WAIVED : TC_FOUND_NEW,
                             .has_traitors = tc_json_has(item, "traitors"),
                             .traitors = (uint32_t)tc_json_integer(item, "traitors"),
                             .is_short = tc_json_true(item, "minimal")};
    found.mixes = choose_mixes(item);
    tc_probe_add_id(item, &found.id);
    add_explanation(result, item, &found);
    tc_buf_add(&found.oracle, is_question(item) ? "" : tc_json_string(item, "oracle"));
    tc_buf_add(&found.rule, get_waiver_name(item));
    tc_buf_add(&found.last_words, tc_json_string(item, "last_words"));
    tc_buf_add(&found.repeat, tc_json_string(item, "repeat"));
    if (tc_json_has(item, "run"))
        tc_buf_format(&found.directory, "%s/%s", dir, tc_json_string(item, "run"));
    tc_found_add(list, &found);
}

/* A broken rule only confirms the question's answer. A fork or a crash is a finding of its own. */
static void add_question(const json_t *result, const char *dir, json_t *question, struct tc_found_list *list)
{
    add_item(result, dir, question, list);
    if (is_crashed_question(question) || !tc_probe_is_grave(question))
        return;
    json_auto_t *violation = json_copy(question);
    json_object_set(violation, "during", json_object_get(question, "text"));
    json_object_del(violation, "answer");
    json_object_del(violation, "name");
    add_item(result, dir, violation, list);
}

void tc_found_of_probe(const json_t *result, const char *dir, struct tc_found_list *list)
{
    json_t *items = json_array(), *item;
    size_t i;
    list->is_incomplete |= !items;
    tc_reactions_list(result, TC_SUMMARY_FAILED, items);
    json_array_extend(items, json_object_get(result, "questions"));
    json_array_extend(items, json_object_get(result, "findings"));
    json_array_extend(items, json_object_get(result, "waived_findings"));
    json_array_foreach(tc_reactions_findings(result), i, item)
    {
        if (tc_json_true(item, "waived") && tc_json_true(item, "tolerated"))
            json_array_append(items, item);
    }
    json_array_foreach(items, i, item)
    {
        if (!is_question(item))
            add_item(result, dir, item, list);
        else if (tc_answer_is_finding(tc_answer_of(item)))
            add_question(result, dir, item, list);
    }
    json_decref(items);
}
