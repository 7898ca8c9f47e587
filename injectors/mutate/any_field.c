/* Mutates any one field at any depth, also an absent one: boundary values, absent and empty parts, and valid parts of
 * earlier messages in new places. Unlike lists.c it changes one of two parallel lists alone. */
#include "parts.h"

#include <string.h>

#define SITES_MAX 256
#define DONORS    4 /* earlier messages that are searched for a part that fits */

enum { DRAW_SITE = 1, DRAW_ELEMENT, DRAW_WAY, DRAW_VALUE, DRAW_DONOR, DRAW_PART };

struct site {
    struct tc_fields fields;
    const char *name;
    size_t index, length; /* index is 0 if length is */
    enum tc_field_type type;
    bool is_list;
};

/* Lists the fields of all parts, and the envelope's lists; of a list one element is chosen. */
static size_t list_sites(const struct tc_mutation *mutation, struct site *sites)
{
    size_t count = 0;
    for (size_t p = 0; p <= mutation->part_count; p++) {
        const bool is_envelope = p == mutation->part_count;
        const struct tc_fields fields = is_envelope ? mutation->edited->envelope : mutation->parts[p].fields;
        if (!is_envelope && mutation->parts[p].is_message)
            continue;
        for (size_t f = 0; f < tc_fields_count(fields) && count < SITES_MAX; f++) {
            const char *name = tc_fields_name(fields, f);
            const size_t length = tc_fields_length(fields, name);
            const uint64_t hash = tc_random_mix(tc_random_mix(mutation->hash, DRAW_ELEMENT), count);
            if (!is_envelope || tc_fields_repeated(fields, name))
                sites[count++] = (struct site){fields,
                                               name,
                                               length > 0 ? (size_t)tc_random_below(hash, length) : 0,
                                               length,
                                               tc_fields_type(fields, name),
                                               tc_fields_repeated(fields, name)};
        }
    }
    return count;
}

/* A number too wide for its field is cut to 32 bits, as a cast would. */
static int set_number(const struct site *site, uint64_t number, struct tc_arena *arena)
{
    struct tc_field_value value = {.type = site->type,
                                   .uint_value = site->type == TC_FIELD_BOOL ? number & 1 : number,
                                   .int_value = (int64_t)number};
    if (tc_fields_set(site->fields, site->name, site->index, &value, arena) == 0)
        return 0;
    value.uint_value = (uint32_t)number;
    value.int_value = (int32_t)(uint32_t)number;
    return tc_fields_set(site->fields, site->name, site->index, &value, arena);
}

static uint64_t get_number(const struct site *site)
{
    struct tc_field_value value;
    if (tc_fields_get(site->fields, site->name, site->index, &value) != 0)
        return 0;
    return value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value;
}

static int set_boundary_number(const struct tc_mutation *mutation, const struct site *site)
{
    const struct tc_cluster *cluster = mutation->mutator->env->cluster;
    const uint64_t now = get_number(site), n = cluster->n, window = cluster->window;
    const uint64_t numbers[] = {0,
                                1,
                                n,
                                now - 1,
                                now + 1,
                                now + n,
                                now - n,
                                now + window,
                                now + window + 1,
                                now + cluster->checkpoint_interval,
                                now + (UINT64_C(1) << 32),
                                INT32_MAX,
                                UINT64_C(1) << 31,
                                UINT32_MAX,
                                INT64_MAX,
                                UINT64_MAX - n + 1 + now % n,
                                UINT64_MAX - 1,
                                UINT64_MAX};
    return set_number(site, numbers[tc_mutate_draw(mutation, DRAW_VALUE, sizeof numbers / sizeof *numbers)],
                      mutation->arena);
}

/* Empty, one byte, a byte too short or too long, far too long, or all zeroes. */
static int set_boundary_bytes(const struct tc_mutation *mutation, const struct site *site)
{
    struct tc_field_value value = {0};
    (void)tc_fields_get(site->fields, site->name, site->index, &value);
    const size_t len = value.bytes.len, lengths[] = {0, 1, len > 0 ? len - 1 : 0, len + 1, len + 4096, len};
    const size_t wanted = lengths[tc_mutate_draw(mutation, DRAW_VALUE, sizeof lengths / sizeof *lengths)];
    uint8_t *bytes = tc_arena_zalloc(mutation->arena, wanted);
    if (!bytes)
        return TC_ELIMIT;
    if (len > 0 && wanted != len)
        memcpy(bytes, value.bytes.data, len < wanted ? len : wanted);
    value = (struct tc_field_value){.type = site->type, .bytes = {bytes, wanted}};
    return tc_fields_set(site->fields, site->name, site->index, &value, mutation->arena);
}

/* Empty, an element shorter or longer, or longer than the cluster has replicas and the window has places. */
static int change_length(const struct tc_mutation *mutation, const struct site *site)
{
    const struct tc_cluster *cluster = mutation->mutator->env->cluster;
    const uint64_t way = tc_mutate_draw(mutation, DRAW_VALUE, 4);
    const uint32_t copies = way == 2 ? 1 : cluster->n + (cluster->window < 256 ? cluster->window : 256);
    int rc = 0;
    if (way == 0)
        return tc_fields_clear(site->fields, site->name);
    if (way == 1)
        return tc_fields_remove(site->fields, site->name, site->index);
    for (uint32_t i = 0; i < copies && rc == 0; i++)
        rc = tc_fields_duplicate(site->fields, site->name, site->index, site->index, mutation->arena);
    return rc;
}

static int set_boundary(const struct tc_mutation *mutation, const struct site *site)
{
    struct tc_fields empty;
    if (site->is_list && site->length > 0 && (site->type == TC_FIELD_MESSAGE || tc_mutate_draw(mutation, DRAW_PART, 2)))
        return change_length(mutation, site);
    if (site->type == TC_FIELD_BYTES || site->type == TC_FIELD_STRING)
        return set_boundary_bytes(mutation, site);
    if (site->type != TC_FIELD_MESSAGE)
        return set_boundary_number(mutation, site);
    const int rc = tc_fields_clear(site->fields, site->name);
    if (rc != 0 || (site->length > 0 && tc_mutate_draw(mutation, DRAW_VALUE, 4) > 0))
        return rc;
    return tc_fields_open(site->fields, site->name, mutation->arena, &empty);
}

/* ---- parts of earlier messages ---- */

/* The field of the same name; for a message also any other of its type, and now and then for other values too. */
static bool can_give(const struct tc_mutation *mutation, const struct site *from, const struct site *to)
{
    struct tc_field_value given, present;
    if (from->type != to->type || from->length == 0 || tc_fields_get(from->fields, from->name, from->index, &given))
        return false;
    if (strcmp(from->name, to->name) == 0)
        return true;
    if (tc_fields_get(to->fields, to->name, to->index, &present) != 0)
        return false;
    if (to->type == TC_FIELD_MESSAGE)
        return given.message.descriptor == present.message.descriptor;
    return given.bytes.len == present.bytes.len && tc_mutate_draw(mutation, DRAW_WAY, 16) < 4;
}

/* Copies one element; or, half of the time, a whole list in place of another. */
static int copy_part(const struct tc_mutation *mutation, const struct site *from, const struct site *to)
{
    const bool is_whole = from->is_list && to->is_list && tc_mutate_draw(mutation, DRAW_VALUE, 2);
    int rc = is_whole ? tc_fields_clear(to->fields, to->name) : 0;
    for (size_t i = 0; rc == 0 && i < (is_whole ? from->length : 1); i++) {
        struct tc_field_value value;
        rc = tc_fields_get(from->fields, from->name, is_whole ? i : from->index, &value);
        if (rc == 0)
            rc = tc_fields_set(to->fields, to->name, is_whole ? i : to->index, &value, mutation->arena);
    }
    return rc;
}

/* Lists the sites of an earlier message: one of the same type, or of any. */
static size_t list_donor_sites(const struct tc_mutation *mutation, uint64_t hash, struct site *sites)
{
    const struct tc_memory *memory = mutation->mutator->delivered;
    struct tc_mutation *donor = tc_arena_alloc(mutation->arena, sizeof *donor);
    struct tc_message *earlier = tc_arena_alloc(mutation->arena, sizeof *earlier);
    const struct tc_memory_item *item =
        hash & 1 ? tc_memory_pick(memory, mutation->edited->statements[0].type, TC_NODE_NONE, hash)
                 : tc_memory_pick_kind(memory, ~(1u << TC_KIND_REPLY), hash);
    if (!donor || !earlier || !item || tc_mutate_recall(mutation->mutator, item, mutation->arena, earlier) != 0 ||
        earlier->statement_count == 0 || !earlier->envelope.base)
        return 0;
    donor->mutator = mutation->mutator;
    donor->edited = earlier;
    donor->hash = hash;
    tc_mutate_walk(donor);
    return list_sites(donor, sites);
}

static int graft_part(const struct tc_mutation *mutation, const struct site *to, struct site *sites)
{
    for (uint64_t i = 0; mutation->mutator->delivered && i < DONORS; i++) {
        const uint64_t hash = tc_random_mix(tc_random_mix(mutation->hash, DRAW_DONOR), i);
        const size_t count = list_donor_sites(mutation, hash, sites);
        size_t fitting = 0;
        for (size_t k = 0; k < count; k++)
            if (can_give(mutation, &sites[k], to))
                sites[fitting++] = sites[k];
        if (fitting > 0)
            return copy_part(mutation, &sites[tc_mutate_draw(mutation, DRAW_PART, fitting)], to);
    }
    return TC_EUNSUPPORTED;
}

/* ---- the operators ---- */

static int change_any_field(struct tc_mutation *mutation)
{
    struct site sites[SITES_MAX];
    const size_t count = list_sites(mutation, sites);
    if (count == 0)
        return TC_EUNSUPPORTED;
    /* The body's own fields come first. They are preferred, as a certificate may have many more. */
    const size_t own = tc_fields_count(mutation->parts[0].fields);
    const size_t among = own > 0 && own < count && mutation->hash >> 63 ? own : count;
    const struct site site = sites[tc_mutate_draw(mutation, DRAW_SITE, among)];
    const int rc = mutation->hash >> 62 & 1 ? graft_part(mutation, &site, sites) : set_boundary(mutation, &site);
    return rc == 0 || rc == TC_ELIMIT ? rc : TC_EUNSUPPORTED;
}

int tc_mutate_field(const struct tc_mutator *mutator, uint64_t hash, const struct tc_message *m, struct tc_arena *arena,
                    struct tc_slice *frame)
{
    int rc = TC_EUNSUPPORTED;
    for (uint64_t i = 0; i < 4 && rc == TC_EUNSUPPORTED; i++)
        rc = tc_mutate_body(mutator, change_any_field, tc_random_mix(hash, i), 0, m, arena, frame);
    return rc == 0 && frame->len > TC_FRAME_MAX ? TC_EUNSUPPORTED : rc;
}

/* Bytes are counted up in their first eight. */
static int add_to_field(const struct site *site, uint64_t amount, struct tc_arena *arena)
{
    struct tc_field_value value;
    if (site->type != TC_FIELD_BYTES)
        return set_number(site, get_number(site) + amount, arena);
    uint8_t *bytes =
        tc_fields_get(site->fields, site->name, 0, &value) == 0 ? tc_arena_alloc(arena, value.bytes.len) : NULL;
    if (!bytes)
        return TC_EUNSUPPORTED;
    for (size_t i = 0; i < value.bytes.len; i++)
        bytes[i] = (uint8_t)(value.bytes.data[i] + (i < sizeof amount ? amount >> 8 * i : 0));
    value.bytes.data = bytes;
    return tc_fields_set(site->fields, site->name, 0, &value, arena);
}

int tc_mutate_advance(const struct tc_mutator *mutator, uint64_t hash, uint64_t amount, const struct tc_message *m,
                      struct tc_arena *arena, struct tc_slice *frame)
{
    struct tc_message edited, sealed;
    struct site sites[SITES_MAX];
    size_t count = 0;
    int rc = tc_mutate_copy(mutator, m, arena, &edited);
    if (rc != 0)
        return rc;
    const struct tc_fields body = edited.statements[0].fields;
    for (size_t f = 0; f < tc_fields_count(body) && count < SITES_MAX; f++) {
        const char *name = tc_fields_name(body, f);
        const enum tc_field_type type = tc_fields_type(body, name);
        const bool is_number = type == TC_FIELD_UINT || type == TC_FIELD_INT;
        if (!tc_fields_repeated(body, name) && (is_number || (type == TC_FIELD_BYTES && (hash & 3) == 0)))
            sites[count++] = (struct site){.fields = body, .name = name, .length = 1, .type = type};
    }
    if (count == 0 || add_to_field(&sites[tc_random_below(hash, count)], amount, arena) != 0)
        return TC_EUNSUPPORTED;
    rc = tc_mutate_seal(mutator, &edited, arena, &sealed);
    if (rc == 0)
        *frame = sealed.frame;
    return rc;
}
