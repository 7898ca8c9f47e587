/* Filters and sightings in words. */
#include "filter.h"

#include "proxy/base/names.h"
#include "proxy/base/noun.h"

#include <inttypes.h>
#include <string.h>

static void add_noun(struct tc_text *t, const char *word)
{
    static const char *const nouns[][2] = {{"", "message"},          {"propose", "proposal"},
                                           {"decide", "decision"},   {"view", "start"},
                                           {"new_view", "new view"}, {"view_change", "view change"},
                                           {"sync", "sync message"}, {"other", "unclassified message"}};
    for (size_t i = 0; i < sizeof nouns / sizeof *nouns; i++)
        if (strcmp(word, nouns[i][0]) == 0)
            word = nouns[i][1];
    tc_text_add(t, "%s %s", strchr("aeiouAEIOU", word[0]) ? "an" : "a", tc_noun_of_type(word).text);
}

static void add_number(struct tc_text *t, const char *before, uint64_t number, uint64_t origin)
{
    tc_text_add(t, "%s%" PRId64, before, (int64_t)(number - origin));
}

static void add_numbers(struct tc_text *t, const char *before, const struct tc_numbers *numbers, uint64_t origin)
{
    for (size_t i = 0; i < numbers->count; i++)
        add_number(t, i == 0 ? before : " or ", numbers->list[i], origin);
    if (numbers->count > 0)
        return;
    add_number(t, before, numbers->min, origin);
    if (numbers->max == UINT64_MAX)
        tc_text_add(t, " or later");
    else if (numbers->max != numbers->min)
        add_number(t, " to ", numbers->max, origin);
}

static void add_values(struct tc_text *t, const char *before, const struct tc_values *values)
{
    for (size_t i = 0; i < values->count; i++)
        tc_text_add(t, "%s%s", i == 0 ? before : " or ", tc_say_value(&values->list[i]).text);
}

static void add_nodes(struct tc_text *t, const char *before, const struct tc_nodeset *nodes)
{
    if (tc_nodeset_empty(nodes))
        return;
    tc_text_add(t, "%s%s", before, tc_say_whos(nodes).text);
}

void tc_filter_describe(const struct tc_filter *f, struct tc_text *t)
{
    if (f->is_expectation && !f->words[0])
        tc_text_add(t, "one");
    else
        add_noun(t, f->words);
    if (f->parts & TC_FILTER_VIEW)
        add_numbers(t, " of view ", &f->view, f->origin.view);
    else if (strcmp(f->words, "view") == 0)
        tc_text_add(t, " of a view");
    if (f->parts & TC_FILTER_SEQUENCE)
        add_numbers(t, " at sequence ", &f->sequence, f->origin.sequence);
    add_values(t, " for ", &f->value);
    add_values(t, " for another value than ", &f->unlike);
    add_nodes(t, " by ", &f->by);
    add_nodes(t, " signed by ", &f->signer);
    add_nodes(t, " from ", &f->from);
    add_nodes(t, " to ", &f->to);
    if (f->parts & TC_FILTER_WHERE)
        tc_text_add(t, " that `where` accepts");
}

static void add_deed(struct tc_text *t, const struct tc_protocol *protocol, const struct tc_sighting *s)
{
    if (s->kind == TC_SIGHTING_DECIDE) {
        tc_text_add(t, " made a decision");
        return;
    }
    tc_text_add(t, "%s", s->carrier == TC_CARRIER_NONE ? " sent " : " signed ");
    if (s->type < protocol->row_count)
        add_noun(t, protocol->rows[s->type].name);
    else if (s->kind == TC_KIND_VOTE && s->phase != TC_PHASE_NONE)
        add_noun(t, tc_protocol_phase_name(protocol, (enum tc_phase)s->phase));
    else
        add_noun(t, tc_kind_name((enum tc_kind)s->kind));
}

void tc_filter_describe_sighting(const struct tc_filter *f, const struct tc_protocol *protocol,
                                 const struct tc_sighting *s, struct tc_text *t)
{
    tc_text_add(t, "%s", tc_say_who(s->by).text);
    if (s->kind != TC_SIGHTING_VIEW)
        add_deed(t, protocol, s);
    if (s->has_view)
        add_number(t, s->kind == TC_SIGHTING_VIEW ? " entered view " : " of view ", s->view, f->origin.view);
    if (s->has_sequence && f->origin.has_sequence && ((f->parts | tc_filter_misses(f, s)) & TC_FILTER_SEQUENCE))
        add_number(t, " at sequence ", s->sequence, f->origin.sequence);
    if (s->value.state != TC_VALUE_ABSENT)
        tc_text_add(t, " for %s", tc_say_value(&s->value).text);
    if (s->carrier != TC_CARRIER_NONE) {
        tc_text_add(t, ", inside ");
        add_noun(t, s->message_type);
    }
    if (!tc_sighting_is_event(s) && (f->parts & TC_FILTER_FROM) && s->from != s->by)
        tc_text_add(t, " from %s", tc_say_who(s->from).text);
    if (!tc_sighting_is_event(s) && (f->parts & TC_FILTER_TO))
        tc_text_add(t, " to %s", tc_say_who(s->to).text);
}
