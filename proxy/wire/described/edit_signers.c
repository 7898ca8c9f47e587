/* Changes the entries of a certificate with signers that its row names: by a list, by bits, or by the places of their
 * signatures. An entry is one element of each list that `signers` and `sign.into` lead through. */
#include "aggregate.h"
#include "edit.h"
#include "proxy/base/nodeset.h"
#include "signers.h"

#define NO_ENTRY UINT32_MAX

struct column {
    const struct tc_path *path;
    uint8_t step; /* of the list */
    struct tc_fields holder;
    const char *name;
};

struct certificate {
    struct tc_edit *e;
    struct tc_described *p;
    const struct tc_statement *s;
    const struct tc_saying *says;
    struct column columns[3];
    size_t column_count;
    bool by_place;
    uint32_t entry_of[TC_NODES_MAX]; /* the element with a node's signature */
    uint32_t first;                  /* the first of them */
};

static int add_column(struct certificate *c, const struct tc_path *path)
{
    struct tc_path up = *path;
    struct tc_field_value holder = {.message = tc_path_root(path, c->s->parts, c->s->fields)};
    for (up.count = 0; up.count < path->count && path->steps[up.count].element != TC_PATH_EVERY;)
        up.count++;
    if (up.count == path->count)
        return 0;
    if ((up.count > 0 && tc_path_get(&up, c->s->parts, c->s->fields, &holder) != 0) ||
        !tc_fields_repeated(holder.message, path->steps[up.count].name))
        return tc_edit_refuse(c->e, "the certificate lacks the list of its entries");
    c->columns[c->column_count++] = (struct column){path, up.count, holder.message, path->steps[up.count].name};
    return 0;
}

static void add_entry(struct certificate *c, uint32_t node, uint32_t element)
{
    if (node < TC_NODES_MAX && c->entry_of[node] == NO_ENTRY)
        c->entry_of[node] = element;
    if (c->first == NO_ENTRY)
        c->first = element;
}

static void visit_name(void *self, uint32_t element, const struct tc_field_value *value)
{
    struct certificate *c = self;
    struct tc_slice signature;
    if (c->says->recovers_signers &&
        tc_signature_get(&c->says->signing, c->s->parts, c->s->fields, element, c->e->arena, &signature) == 0)
        add_entry(c, tc_signers_recover(c->p, c->s, signature, true, c->e->arena), element);
    else if (!c->by_place)
        add_entry(c, tc_described_node(c->p, value), element);
    else if (value->bytes.len > 0)
        add_entry(c, element, element);
}

static int read_certificate(struct certificate *c)
{
    const struct tc_saying *says = c->says;
    const struct tc_path *names = says->signers.count > 0 ? &says->signers : &says->signing.into;
    const bool has_bits = says->bitmap.order != TC_BITS_NONE;
    int rc = has_bits ? 0 : add_column(c, &says->signers);
    if (rc == 0)
        rc = add_column(c, &says->signing.into);
    if (rc == 0)
        rc = add_column(c, &says->signing.into_s);
    c->by_place = has_bits ? says->signing.into.by_place : names->by_place;
    c->first = NO_ENTRY;
    memset(c->entry_of, 0xff, sizeof c->entry_of);
    if (!has_bits)
        tc_path_each(names, c->s->parts, c->s->fields, visit_name, c);
    for (uint32_t node = 0, count = 0; has_bits && node < TC_REPLICAS_MAX; node++)
        if (tc_nodeset_has(&c->s->signers, node))
            add_entry(c, node, c->by_place ? node : count++);
    return rc;
}

static int select_entries(const struct certificate *c, const uint32_t *picks, size_t count)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < c->column_count; i++) {
        const struct column *column = &c->columns[i];
        bool is_done = false;
        for (size_t k = 0; k < i; k++)
            is_done |=
                c->columns[k].holder.base == column->holder.base && strcmp(c->columns[k].name, column->name) == 0;
        rc = is_done ? 0 : tc_fields_select(column->holder, column->name, picks, count, c->e->arena);
    }
    return rc;
}

/* ---- signers in a list ---- */

/* A map of protobuf keeps one entry for each key, so an entry that is new gets a key of its own: the name of its
 * signer, or for a repeat that of a node that has no entry. */
static int set_key(const struct certificate *c, uint32_t element, uint16_t node)
{
    const struct column *names = &c->columns[0];
    struct tc_path key = tc_path_at(names->path, element);
    struct tc_field_value entry;
    if (names->step + 1 >= key.count || strcmp(key.steps[names->step + 1].name, "value") != 0 ||
        tc_fields_get(names->holder, names->name, element, &entry) != 0 || tc_fields_count(entry.message) != 2 ||
        tc_fields_type(entry.message, "key") == TC_FIELD_NONE)
        return 0;
    key.count = (uint8_t)(names->step + 2);
    key.steps[names->step + 1] = (struct tc_path_step){.name = "key"};
    return tc_described_write_name(c->p, &key, c->s, node, c->e->arena);
}

/* Gives each signer a node of its own: a repeated one the lowest that is not taken. */
static void spread_signers(const uint16_t *signers, size_t count, uint16_t *spread)
{
    struct tc_nodeset taken = {0}, seen = {0};
    uint16_t unused = 0;
    for (size_t i = 0; i < count; i++)
        tc_nodeset_add(&taken, signers[i]);
    for (size_t i = 0; i < count; i++) {
        while (tc_nodeset_has(&taken, unused))
            unused++;
        spread[i] = tc_nodeset_has(&seen, signers[i]) ? unused++ : signers[i];
        tc_nodeset_add(&seen, signers[i]);
    }
}

/* No name can claim a signature for a node here, so a new entry is the stranger's. */
static int sign_entry(const struct certificate *c, uint32_t element)
{
    struct tc_signing at = c->says->signing;
    struct tc_signed what = {.signing = &at, .type = c->says->key};
    at.into = tc_path_at(&at.into, element);
    at.into_s = tc_path_at(&at.into_s, element);
    int rc = tc_signers_find_bytes(c->p, c->e->env, &at, c->s, (struct tc_slice){0}, c->e->arena, &what.bytes);
    if (rc == 0)
        rc = tc_signers_sign(c->p, c->e->env, TC_NODE_NONE, &what, c->e->arena);
    return rc != 0 ? rc : tc_signature_set(&at, c->s->parts, c->s->fields, what.signature, c->e->arena);
}

static int set_listed(const struct certificate *c, const uint16_t *signers, const uint16_t *spread,
                      const uint32_t *picks, size_t count)
{
    int rc = select_entries(c, picks, count);
    for (uint32_t i = 0; rc == 0 && i < count; i++) {
        const struct tc_path name = tc_path_at(&c->says->signers, i);
        const bool is_new = c->entry_of[signers[i]] == NO_ENTRY;
        if (is_new)
            rc = c->says->recovers_signers ? sign_entry(c, i)
                                           : tc_described_write_name(c->p, &name, c->s, signers[i], c->e->arena);
        if (rc == 0 && (is_new || spread[i] != signers[i]))
            rc = set_key(c, i, spread[i]);
    }
    return rc;
}

/* ---- signers by places and bits ---- */

/* Empties a place: the element itself if it is bytes, else the first field on the way to the signature that can be
 * absent, else the signature. */
static int empty_place(const struct certificate *c, const struct column *column, uint32_t element)
{
    const struct tc_path path = tc_path_at(column->path, element);
    struct tc_field_value value;
    int rc = tc_fields_get(column->holder, column->name, element, &value);
    for (uint8_t step = (uint8_t)(column->step + 1); rc == 0 && step < path.count; step++) {
        if (tc_fields_clear(value.message, path.steps[step].name) == 0)
            return 0;
        rc = tc_fields_get(value.message, path.steps[step].name, path.steps[step].element, &value);
    }
    value = (struct tc_field_value){.type = value.type};
    return rc == TC_ENOT_FOUND ? 0 : rc != 0 ? rc : tc_path_set(&path, c->s->parts, c->s->fields, &value, c->e->arena);
}

static int set_placed(const struct certificate *c, const uint16_t *spread, const uint32_t *picks, size_t count)
{
    const size_t before = c->column_count > 0 ? tc_fields_length(c->columns[0].holder, c->columns[0].name) : 0;
    uint32_t elements[TC_REPLICAS_MAX];
    struct tc_nodeset placed = {0};
    size_t len = 0;
    if (before > TC_REPLICAS_MAX)
        return tc_edit_refuse(c->e, "the certificate has more than 128 places");
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        elements[node] = node < before ? node : 0;
    for (size_t i = 0; i < count; i++) {
        if (spread[i] >= TC_REPLICAS_MAX)
            return tc_edit_refuse(c->e, "the certificate has no place for that signer");
        tc_nodeset_add(&placed, spread[i]);
        elements[spread[i]] = picks[i];
    }
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++) {
        if (c->by_place && (node < before || tc_nodeset_has(&placed, node)))
            len = node + 1;
        else if (!c->by_place && tc_nodeset_has(&placed, node))
            elements[len++] = elements[node];
    }
    int rc = select_entries(c, elements, len);
    for (uint32_t node = 0; rc == 0 && c->by_place && node < len; node++)
        for (size_t i = 0; rc == 0 && i < c->column_count && !tc_nodeset_has(&placed, node); i++)
            rc = empty_place(c, &c->columns[i], node);
    if (rc != 0 || c->says->bitmap.order == TC_BITS_NONE)
        return rc;
    return tc_bitmap_write(c->says, c->s->parts, c->s->fields, &placed, c->e->arena);
}

int tc_described_set_signers(struct tc_edit *e, uint32_t index, const uint16_t *signers, size_t count)
{
    const struct tc_statement *s = &e->m.statements[index];
    struct certificate c = {.e = e, .p = tc_described_of(e->protocol), .s = s, .says = tc_saying_of(e->protocol, s)};
    uint16_t spread[TC_EDIT_ENTRIES_MAX];
    uint32_t picks[TC_EDIT_ENTRIES_MAX];
    struct tc_place place;
    const bool has_entries =
        c.says && (c.says->signers.is_list || c.says->signing.into.is_list || c.says->bitmap.order != TC_BITS_NONE);
    if (!has_entries && !(c.says && c.says->signing.is_aggregate))
        return TC_ENOT_FOUND;
    if (s->fields.base != e->m.statements[0].fields.base &&
        (!tc_place_find(e->protocol, &e->m, index, &place) || place.value.message.base != s->fields.base))
        return tc_edit_refuse(e, "the certificate stands in embedded bytes");
    spread_signers(signers, count, spread);
    int rc = c.says->signing.is_aggregate ? tc_aggregate_replace(e, s, signers, spread, count) : 0;
    if (rc != 0 || !has_entries)
        return rc;
    rc = read_certificate(&c);
    if (rc != 0)
        return rc;
    if (count > 0 && c.first == NO_ENTRY)
        return tc_edit_refuse(e, "the certificate has no entry that could be copied");
    /* The bit of an absent signer alone is no repeat, and may even restore the genuine certificate. */
    if (c.column_count == 0 && !c.says->signing.is_aggregate && memcmp(spread, signers, count * sizeof *spread) != 0)
        return tc_edit_refuse(e, "a bitmap cannot repeat a signer unless `sign` describes its signatures");
    for (size_t i = 0; i < count; i++)
        picks[i] = c.entry_of[signers[i]] != NO_ENTRY ? c.entry_of[signers[i]] : c.first;
    return c.by_place || c.says->bitmap.order != TC_BITS_NONE ? set_placed(&c, spread, picks, count)
                                                              : set_listed(&c, signers, spread, picks, count);
}
