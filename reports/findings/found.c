/* Keeps a list of findings, and converts it to and from JSON. */
#include "found.h"

#include "proxy/base/words.h"

#include <stdlib.h>
#include <string.h>

#define NAME(ident, name, other)  name,
#define OTHER(ident, name, other) other,

static const char *const harm_names[] = {TC_HARMS(NAME)};
static const char *const harm_sequels[] = {TC_HARMS(OTHER)};
static const char *const state_names[] = {TC_FOUND_STATES(NAME)};
static const bool state_fails[] = {TC_FOUND_STATES(OTHER)};
static const char *const age_names[TC_AGE_COUNT] = {"", "introduced", "older", "undecided"};

const char *tc_harm_name(enum tc_harm harm)
{
    return harm_names[harm];
}

const char *tc_harm_sequel(enum tc_harm harm)
{
    return harm_sequels[harm];
}

const char *tc_found_state_name(enum tc_found_state state)
{
    return state_names[state];
}

const char *tc_age_name(enum tc_age age)
{
    return age_names[age];
}

/* The index of the word in the list; 0 if it is not there. */
static unsigned find_word(const char *word, const char *const *words, unsigned count)
{
    const int index = TC_FIND_WORD(words, count, word);
    return index < 0 ? 0 : (unsigned)index;
}

enum tc_harm tc_harm_of(const char *name)
{
    return (enum tc_harm)find_word(name, harm_names, TC_HARM_COUNT);
}

bool tc_harm_is_safety(enum tc_harm harm)
{
    return harm <= TC_HARM_FORGERY;
}

bool tc_found_fails(const struct tc_found *found)
{
    return state_fails[found->state];
}

void tc_found_free(struct tc_found *found)
{
#define FREE_TEXT(name) tc_buf_free(&found->name);
    TC_FOUND_TEXTS(FREE_TEXT)
    json_decref(found->cases);
    *found = (struct tc_found){0};
}

void tc_found_list_free(struct tc_found_list *list)
{
    for (uint32_t i = 0; i < list->count; i++)
        tc_found_free(&list->items[i]);
    free(list->items);
    *list = (struct tc_found_list){0};
}

/* ---- the list ---- */

bool tc_found_has_case(const struct tc_found *found, const char *name)
{
    TC_JSON_EACH (item, found->cases)
        if (strcmp(json_string_value(item), name) == 0)
            return true;
    return false;
}

void tc_found_add_case(struct tc_found *found, const char *name)
{
    if (tc_found_has_case(found, name))
        return;
    if (!found->cases)
        found->cases = json_array();
    json_array_append_new(found->cases, tc_json_text(name));
}

static void add_cases(struct tc_found *found, const json_t *names)
{
    TC_JSON_EACH (name, names)
        if (json_is_string(name))
            tc_found_add_case(found, json_string_value(name));
}

static bool is_same(const struct tc_found *a, const struct tc_found *b)
{
    return a->state == b->state && strcmp(tc_buf_get(&a->id), tc_buf_get(&b->id)) == 0 &&
           strcmp(tc_buf_get(&a->file), tc_buf_get(&b->file)) == 0;
}

bool tc_found_has(const struct tc_found_list *list, const struct tc_found *found)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (is_same(&list->items[i], found))
            return true;
    return false;
}

static bool is_better_example(const struct tc_found *a, const struct tc_found *b)
{
    if (a->harm != b->harm)
        return a->harm < b->harm;
    if (a->has_traitors && b->has_traitors && a->traitors != b->traitors)
        return a->traitors < b->traitors;
    return a->is_short && !b->is_short;
}

static void merge_entry(struct tc_found *entry, struct tc_found *found)
{
    if (is_better_example(found, entry)) {
        const struct tc_found earlier = *entry;
        *entry = *found;
        *found = earlier;
    }
    add_cases(entry, found->cases);
    entry->came_alone |= found->came_alone || (entry->follows.len == 0) != (found->follows.len == 0);
    if (entry->follows.len == 0)
        tc_buf_add(&entry->follows, tc_buf_get(&found->follows));
    entry->mixes |= found->mixes;
    tc_found_free(found);
}

struct tc_found *tc_found_add(struct tc_found_list *list, struct tc_found *found)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (!is_same(&list->items[i], found))
            continue;
        merge_entry(&list->items[i], found);
        return &list->items[i];
    }
    struct tc_found *items =
        list->count < TC_FOUND_MAX ? realloc(list->items, (list->count + 1) * sizeof *items) : NULL;
    if (!items) {
        list->is_incomplete = true;
        tc_found_free(found);
        return NULL;
    }
    list->items = items;
    items[list->count] = *found;
    *found = (struct tc_found){0};
    return &items[list->count++];
}

struct tc_found *tc_found_get(const struct tc_found_list *list, const char *id)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (strcmp(tc_buf_get(&list->items[i].id), id) == 0)
            return &list->items[i];
    return NULL;
}

const struct tc_found *tc_found_get_ending(const struct tc_found_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct tc_found *found = &list->items[i];
        const bool is_lesser = found->harm == TC_HARM_SAFETY || found->harm == TC_HARM_OTHER;
        const bool is_step = strncmp(tc_buf_get(&found->id), TC_FOUND_STEP, strlen(TC_FOUND_STEP)) == 0;
        if (found->state != TC_FOUND_WAIVED && (!is_lesser || is_step))
            return found;
    }
    return NULL;
}

static unsigned rank_finding(const struct tc_found *found)
{
    const unsigned group = found->state < TC_FOUND_INCONCLUSIVE ? 0 : found->state;
    return found->state == TC_FOUND_PRESENT ? 0 : 1 + group * TC_HARM_COUNT + found->harm;
}

void tc_found_sort(struct tc_found_list *list)
{
    for (uint32_t i = 1; i < list->count; i++) {
        const struct tc_found next = list->items[i];
        uint32_t at = i;
        for (; at > 0 && rank_finding(&list->items[at - 1]) > rank_finding(&next); at--)
            list->items[at] = list->items[at - 1];
        list->items[at] = next;
    }
}

/* ---- JSON ---- */

static void write_rate(json_t *object, const char *name, struct tc_rate rate)
{
    if (rate.runs > 0)
        tc_json_set(object, name, json_pack("{sI sI}", "shown", (json_int_t)rate.shown, "runs", (json_int_t)rate.runs));
}

json_t *tc_found_write_mixes(tc_mixes mixes)
{
    char name[TC_MIX_NAME_SIZE];
    json_t *names = json_array();
    mixes = tc_mixes_reduce(mixes);
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (mixes & TC_MIX_BIT(mix))
            json_array_append_new(names, json_string(tc_mix_name(mix, name)));
    return names;
}

tc_mixes tc_found_read_mixes(const json_t *finding)
{
    tc_mixes mixes = 0;
    TC_JSON_EACH (item, json_object_get(finding, "preceded_by")) {
        const char *name = json_string_value(item);
        const int mix = name ? tc_mix_parse(name) : -1;
        mixes |= TC_MIX_BIT(mix < 0 ? 0 : mix);
    }
    return mixes ? mixes : TC_MIX_BIT(0);
}

json_t *tc_found_write(const struct tc_found_list *list)
{
    json_t *array = json_array();
    for (uint32_t i = 0; i < list->count; i++) {
        const struct tc_found *found = &list->items[i];
        json_t *object = json_object();
        tc_json_set_text(object, "state", state_names[found->state]);
        tc_json_set_text(object, "harm", harm_names[found->harm]);
#define WRITE_TEXT(name) tc_json_set_text(object, #name, tc_buf_get(&found->name));
        TC_FOUND_TEXTS(WRITE_TEXT)
        if (found->has_traitors)
            tc_json_set(object, "traitors", json_integer(found->traitors));
        if (found->is_short)
            tc_json_set(object, "is_short", json_true());
        if (found->came_alone)
            tc_json_set(object, "came_alone", json_true());
        tc_json_set(object, "preceded_by", tc_found_write_mixes(found->mixes));
        tc_json_set(object, "cases", found->cases ? json_copy(found->cases) : json_array());
        tc_json_set_text(object, "age", age_names[found->age]);
        write_rate(object, "rate", found->rate);
        write_rate(object, "base_rate", found->base_rate);
        json_array_append_new(array, object);
    }
    return array;
}

static struct tc_rate read_rate(const json_t *rate)
{
    return (struct tc_rate){(uint32_t)tc_json_integer(rate, "shown"), (uint32_t)tc_json_integer(rate, "runs")};
}

void tc_found_read(const json_t *array, struct tc_found_list *list)
{
    for (size_t i = 0; i < json_array_size(array) && !list->is_incomplete; i++) {
        const json_t *object = json_array_get(array, i);
        struct tc_found found = {
            .harm = tc_harm_of(tc_json_string(object, "harm")),
            .state = (enum tc_found_state)find_word(tc_json_string(object, "state"), state_names, TC_FOUND_STATE_COUNT),
            .age = (enum tc_age)find_word(tc_json_string(object, "age"), age_names, TC_AGE_COUNT),
            .mixes = tc_found_read_mixes(object),
            .is_short = tc_json_true(object, "is_short"),
            .came_alone = tc_json_true(object, "came_alone"),
            .has_traitors = tc_json_has(object, "traitors"),
            .traitors = (uint32_t)tc_json_integer(object, "traitors"),
            .rate = read_rate(json_object_get(object, "rate")),
            .base_rate = read_rate(json_object_get(object, "base_rate"))};
#define READ_TEXT(name) tc_buf_add(&found.name, tc_json_string(object, #name));
        TC_FOUND_TEXTS(READ_TEXT)
        add_cases(&found, json_object_get(object, "cases"));
        tc_found_add(list, &found);
    }
}
