/* Lists the findings of a probe.
 *
 * What an oracle has found keeps the id that its run gave it. The id of an accepted message names the question, or the
 * type, field and variant. It has no replica, slot or scene, because a missing check shows in many of them. */
#include "probe.h"

#include "oracles/facts/oracle.h"
#include "proxy/base/random.h"
#include "reports/findings/known.h"
#include "reports/page/found_run.h"
#include "reports/replica_names.h"

#include <string.h>

#define DIGEST_BYTES 10 /* at the end of an id that is too long: a space, eight digits and the NUL */

/* ---- identities ---- */

static bool is_crashed_question(const json_t *item)
{
    return tc_json_is(item, "answer", "stuck") && tc_json_is(item, "oracle", "crashes");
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
    tc_buf_format(out, guard ? "leaves %s unchecked" : "%s accepted", guard ? guard + 1 : variant);
}

/* The last two branches are for results that have no ids. */
static void add_whole_id(const json_t *item, struct tc_buf *out)
{
    const enum tc_item_kind kind = tc_item_kind(item);
    tc_buf_add(out, kind == TC_ITEM_CELL ? TC_FOUND_CHANGED : "");
    if (kind == TC_ITEM_QUESTION && !is_crashed_question(item))
        tc_buf_format(out, "probe/%s %s %s", tc_json_string(item, "probe"), tc_json_string(item, "name"),
                      tc_json_string(item, "answer"));
    else if (tc_json_has(item, "id"))
        tc_buf_add(out, tc_json_string(item, "id"));
    else if (kind == TC_ITEM_CELL)
        tc_buf_format(out, "%s %s now %s", tc_json_string(item, "type"),
                      tc_json_string(item, tc_json_is(item, "field", "-") ? "variant" : "field"),
                      tc_json_string(item, "answer"));
    else if (tc_json_is(item, "answer", "accepted"))
        add_accepted_variant(item, out);
    else if (kind == TC_ITEM_OFFENCE)
        tc_buf_format(out, "reactions/%s %s", tc_json_string(item, "name"), tc_json_string(item, "field"));
    else
        tc_buf_format(out, "%s/%s%s%s", tc_json_string(item, "oracle"), tc_json_string(item, "rule"),
                      *tc_json_string(item, "rule") ? " " : "",
                      tc_json_string(item, kind == TC_ITEM_QUESTION ? "name" : "cause"));
}

const char *tc_item_write_id(const json_t *item, struct tc_buf *id)
{
    add_whole_id(item, id);
    for (size_t i = 0; i < id->len; i++)
        if ((unsigned char)id->data[i] < ' ')
            id->data[i] = ' ';
    if (id->len >= TC_IDENTITY_MAX) {
        const uint64_t digest = tc_random_mix_bytes(0, (struct tc_slice){(const uint8_t *)id->data, id->len});
        id->len = TC_IDENTITY_MAX - DIGEST_BYTES;
        while (id->len > 0 && (id->data[id->len] & 0xc0) == 0x80) /* inside a character */
            id->len--;
        tc_buf_format(id, " %08x", (unsigned)digest);
    }
    return tc_buf_get(id);
}

bool tc_item_is_known(const json_t *item)
{
    TC_AUTO(tc_buf) id = {0};
    return tc_known_has(tc_item_write_id(item, &id));
}

/* ---- the list ---- */

bool tc_item_is_grave(const json_t *finding)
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
    return tc_item_kind(item) == TC_ITEM_QUESTION ? TC_HARM_HALT : tc_found_harm(item);
}

/* One function usually checks all signatures. Other checks belong to the step that their probe asks about. */
static void add_check(const json_t *item, struct tc_found *found)
{
    const bool is_question = tc_item_kind(item) == TC_ITEM_QUESTION;
    if (!tc_json_is(item, "answer", "accepted") || !tc_json_has(item, "check"))
        return;
    if (is_question && !tc_json_is(item, "check", "signature"))
        tc_buf_format(&found->lacks, "%s ", tc_json_string(item, "probe"));
    tc_buf_add(&found->lacks, tc_json_string(item, "check"));
    tc_buf_add(&found->led_to, is_question ? tc_json_string(item, "id") : "");
}

/* One crash can be the answer to a question, or a finding beside it, and questions differ in their staging. Which of
 * them shows it depends on what is known, so all that a probe has provoked counts as the work of its traitor. */
static void add_item(const json_t *result, const char *dir, const json_t *item, struct tc_found_list *list)
{
    const bool is_violation = tc_item_kind(item) == TC_ITEM_VIOLATION;
    const bool had_faults = !is_violation || tc_found_read_mixes(item) != TC_MIX_BIT(0);
    const char *rule = tc_json_is(item, "oracle", "checks") ? "cause" : "rule";
    TC_AUTO(tc_summary) summary = {0};
    struct tc_found found = {.harm = choose_harm(item),
                             .state = tc_json_true(item, "waived") ? TC_FOUND_WAIVED : TC_FOUND_NEW,
                             .mixes = TC_MIX_BIT(tc_mix_of(had_faults ? TC_FAULT_TRAITOR : 0, 0, false)),
                             .has_traitors = tc_json_has(item, "traitors"),
                             .traitors = (uint32_t)tc_json_integer(item, "traitors"),
                             .is_short = tc_json_true(item, "minimal")};
    tc_item_write_id(item, &found.id);
    tc_item_explain(result, item, &summary);
    if (tc_json_true(item, "unconfirmed"))
        tc_buf_add(&summary.happened, " The probe ended before a second run could confirm this.");
    tc_buf_add(&summary.check, tc_item_kind(item) == TC_ITEM_CELL ? tc_buf_get(&summary.means) : "");
    if (summary.intended.len > 0)
        tc_buf_format(&summary.check, " To accept the change, run: %s", tc_buf_get(&summary.intended));
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.headline), &found.headline);
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.happened), &found.happened);
    tc_buf_add(&found.status, tc_buf_get(&summary.changed));
    tc_buf_add(&found.check, tc_buf_get(&summary.check));
    tc_buf_add(&found.oracle, is_violation ? tc_json_string(item, "oracle") : "");
    tc_buf_add(&found.rule, tc_json_string(item, is_violation ? rule : "name"));
    tc_buf_add(&found.follows, tc_json_string(item, "follows"));
    add_check(item, &found);
    tc_buf_add(&found.last_words, tc_json_string(item, "last_words"));
    tc_buf_add(&found.repeat, tc_json_string(item, "repeat"));
    if (tc_json_has(item, "run"))
        tc_buf_format(&found.directory, "%s/%s", dir, tc_json_string(item, "run"));
    tc_found_add(list, &found);
}

/* A finding of the map that needs more than f traitors is left out. */
void tc_found_of_probe(const json_t *result, const char *dir, struct tc_found_list *list)
{
    json_auto_t *items = tc_probe_list(result, TC_ROW_VIOLATED), *allowed = tc_probe_list(result, TC_ROW_ALLOWED);
    list->is_incomplete |= !items;
    json_array_extend(items, json_object_get(result, "waived_findings"));
    json_array_extend(items, allowed);
    TC_JSON_EACH (item, items) {
        if (tc_item_kind(item) != TC_ITEM_OFFENCE || tc_json_true(item, "tolerated"))
            add_item(result, dir, item, list);
        /* A broken rule only confirms a question's answer. A fork or a crash is a finding of its own. */
        if (tc_item_kind(item) != TC_ITEM_QUESTION || is_crashed_question(item) || !tc_item_is_grave(item))
            continue;
        json_auto_t *violation = json_copy(item);
        json_object_set(violation, "during", json_object_get(item, "text"));
        json_object_del(violation, "answer");
        add_item(result, dir, violation, list);
    }
}
