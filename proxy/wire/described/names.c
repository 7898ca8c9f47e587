#include "names.h"
#include "inner.h"

#include <stdlib.h>

#define KEPT            1024 /* proposals that were sent, and as many drafts */
#define NAME_SIZE_MAX   64   /* bytes; a longer name is kept as its value */
#define TRIED_MAX       64   /* values of one sequence number for which names are computed */
#define TRIED_OTHER_MAX 4    /* values for other sequence numbers */

struct name {
    struct tc_value value; /* absent: the proposal lacks this name */
    uint8_t len, bytes[NAME_SIZE_MAX];
};

struct proposal {
    uint64_t view, sequence;
    struct name names[1 + TC_VALUE_NAMES_MAX]; /* the value itself, then by tc_naming.name */
};

enum { SENT, DRAFTS, RING_COUNT };

struct tc_names {
    struct ring {
        uint64_t added;
        struct proposal items[KEPT];
    } rings[RING_COUNT];
};

struct tc_names *tc_names_new(void)
{
    return calloc(1, sizeof(struct tc_names));
}

void tc_names_clear(struct tc_names *names)
{
    if (names)
        names->rings[SENT].added = names->rings[DRAFTS].added = 0;
}

uint64_t tc_names_count(const struct tc_names *names)
{
    return names ? names->rings[SENT].added + names->rings[DRAFTS].added : 0;
}

/* The proposal that has `age` newer ones, or NULL. */
static const struct proposal *get_proposal(const struct ring *ring, uint32_t age)
{
    return age < ring->added && age < KEPT ? &ring->items[(ring->added - 1 - age) % KEPT] : NULL;
}

static bool is_same(const struct tc_value *a, const struct tc_value *b)
{
    return a->state == b->state && tc_digest_same(a->bytes, b->bytes);
}

static struct tc_slice get_bytes(const struct name *name)
{
    return (struct tc_slice){name->bytes, name->len};
}

/* ---- learning ---- */

static void set_bytes(struct name *name, struct tc_slice digest)
{
    if (digest.len == 0 || digest.len > NAME_SIZE_MAX)
        digest = (struct tc_slice){name->value.bytes, TC_VALUE_SIZE};
    name->len = (uint8_t)digest.len;
    memcpy(name->bytes, digest.data, digest.len);
}

static bool has_proposal(const struct ring *ring, const struct proposal *wanted)
{
    const struct proposal *at;
    for (uint32_t age = 0; (at = get_proposal(ring, age)); age++) {
        bool is_equal = at->sequence == wanted->sequence && at->view == wanted->view;
        for (size_t i = 0; is_equal && i <= TC_VALUE_NAMES_MAX; i++)
            is_equal = is_same(&at->names[i].value, &wanted->names[i].value);
        if (is_equal)
            return true;
    }
    return false;
}

/* The newest proposal of the value that has this name; one of the view is preferred. NULL: there is none. */
static const struct proposal *find_by_value(const struct tc_names *names, const struct tc_value *value, uint8_t name,
                                            const uint64_t *view)
{
    const struct proposal *at, *other = NULL;
    for (int ring = SENT; names && ring < RING_COUNT; ring++)
        for (uint32_t age = 0; (at = get_proposal(&names->rings[ring], age)); age++) {
            if (!is_same(&at->names[0].value, value) || at->names[name].value.state != TC_VALUE_BYTES)
                continue;
            if (!view || at->view == *view)
                return at;
            other = other ? other : at;
        }
    return other;
}

void tc_names_learn(struct tc_described *p, const struct tc_statement *s, bool is_draft, struct tc_arena *arena)
{
    const struct tc_saying *says = &p->description->says[s->type - 1];
    const bool is_proposed = s->kind == TC_KIND_PROPOSE && !tc_names_are_used(says);
    const struct proposal *known = is_proposed ? NULL : find_by_value(p->names, &s->value, 0, &s->view);
    struct ring *ring = &p->names->rings[is_draft ? DRAFTS : SENT];
    struct proposal made = {.view = s->view, .sequence = s->sequence, .names[0].value = s->value};
    uint8_t buffer[TC_DIGEST_MAX];
    if (s->value.state != TC_VALUE_BYTES)
        return;
    set_bytes(&made.names[0], (struct tc_slice){NULL, 0});
    for (size_t i = 0; !is_proposed && i <= TC_VALUE_NAMES_MAX; i++)
        made.names[i] = known ? known->names[i] : made.names[0];
    for (size_t i = 0; is_proposed && says->names && i < TC_VALUE_NAMES_MAX; i++) {
        const struct tc_slice digest = tc_described_term_digest(p, &says->names[i], s, arena, buffer);
        if (digest.len > 0)
            tc_value_read_bytes(digest, &made.names[i + 1].value);
        set_bytes(&made.names[i + 1], digest);
    }
    if (has_proposal(&p->names->rings[SENT], &made) || (is_draft && has_proposal(ring, &made)))
        return;
    if (is_proposed)
        set_bytes(&made.names[0], tc_described_digest(p, s, arena, buffer));
    ring->items[ring->added++ % KEPT] = made;
}

/* ---- from values to names ---- */

struct tc_slice tc_names_find_digest(const struct tc_described *p, const struct tc_value *value)
{
    const struct proposal *found = find_by_value(p->names, value, 0, NULL);
    return found ? get_bytes(&found->names[0])
                 : (struct tc_slice){value->bytes, value->state == TC_VALUE_BYTES ? TC_VALUE_SIZE : 0};
}

int tc_names_spell(struct tc_described *p, struct tc_naming named, const struct tc_statement *s, struct tc_arena *arena,
                   struct tc_slice *name)
{
    struct tc_answer answer;
    if (s->value.state != TC_VALUE_BYTES)
        return TC_ENOT_FOUND;
    if (named.function == 0) {
        const struct proposal *found = find_by_value(p->names, &s->value, named.name, &s->view);
        if (found)
            *name = get_bytes(&found->names[named.name]);
        return found ? 0 : TC_ENOT_FOUND;
    }
    const struct tc_scope scope = tc_statement_scope(s);
    const int rc = tc_described_ask(p, named.function, &scope, arena, &answer);
    *name = answer.bytes;
    return rc != 0 ? rc : answer.kind == TC_ANSWER_BYTES ? 0 : TC_ENOT_FOUND;
}

/* The mark is the value, filled up to the length of the signature. */
static int write_mark(struct tc_described *p, const struct tc_saying *says, const struct tc_statement *s,
                      struct tc_arena *arena)
{
    struct tc_slice present;
    const int rc = tc_inner_read(p, s, says->value_inner, arena, &present);
    const size_t len = present.len < TC_VALUE_SIZE ? 2 * TC_VALUE_SIZE : present.len;
    uint8_t *mark = rc == 0 ? tc_arena_zalloc(arena, len) : NULL;
    if (!mark)
        return TC_ELIMIT;
    memcpy(mark, s->value.bytes, TC_VALUE_SIZE);
    return tc_signature_set(&says->inner[says->value_inner].signing, s->parts, s->fields, (struct tc_slice){mark, len},
                            arena);
}

int tc_names_write(struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena)
{
    const struct tc_saying *says = &p->description->says[s->type - 1];
    uint8_t buffer[TC_DIGEST_MAX];
    struct tc_slice name;
    struct tc_value value;
    tc_names_learn(p, s, true, arena);
    if (says->value.kind == TC_TERM_OF_SIGNATURE)
        return write_mark(p, says, s, arena);
    const int rc = says->value.kind == TC_TERM_PATH ? tc_names_spell(p, says->named, s, arena, &name) : TC_ENOT_FOUND;
    if (rc != 0)
        return rc;
    tc_value_read_bytes(name, &value);
    name = tc_value_digest(name, buffer);
    return tc_described_write_digest(&says->value.path, s, &value, &name, arena);
}

/* ---- from names to values ---- */

/* Whether the statement, which has the name in its value, is for this proposal. */
static bool is_for(const struct tc_item_source *from, const struct tc_statement *s, const struct proposal *proposal,
                   bool is_draft)
{
    struct tc_described *p = from->p;
    const struct tc_saying *says = &p->description->says[s->type - 1];
    struct tc_statement tried = *s;
    struct tc_slice bytes;
    tried.value = proposal->names[0].value;
    if (says->value.kind != TC_TERM_OF_SIGNATURE) {
        struct tc_value name = {0};
        if (tc_names_spell(p, says->named, &tried, from->arena, &bytes) == 0)
            tc_value_read_bytes(bytes, &name);
        return is_same(&name, &s->value);
    }
    if (is_draft && tc_inner_read(p, s, says->value_inner, from->arena, &bytes) == 0 && bytes.len >= TC_VALUE_SIZE &&
        tc_digest_same(bytes.data, tried.value.bytes))
        return true;
    return tc_inner_verify(p, p->binding.env, &tried, says->value_inner, from->arena) == 0;
}

static struct tc_value try_values(const struct tc_item_source *from, const struct ring *ring,
                                  const struct tc_statement *s, bool is_draft)
{
    uint32_t tried = 0, tried_other = 0;
    const struct proposal *at;
    for (uint32_t age = 0; tried < TRIED_MAX && (at = get_proposal(ring, age)); age++) {
        const bool is_other = s->has_sequence && at->sequence != s->sequence;
        tried += !is_other;
        if ((!is_other || tried_other++ < TRIED_OTHER_MAX) && is_for(from, s, at, is_draft))
            return at->names[0].value;
    }
    return (struct tc_value){0};
}

/* The values that fit a name. A forged proposal may claim the name of another. */
struct match {
    struct tc_value value;
    bool is_ambiguous;
};

static void add_match(struct match *match, const struct tc_value *value)
{
    static const struct tc_value unknown;
    match->is_ambiguous |= match->value.state != TC_VALUE_ABSENT && !is_same(&match->value, value);
    match->value = match->is_ambiguous ? unknown : *value;
}

static struct match find_by_name(const struct ring *ring, uint8_t index, const struct tc_value *name)
{
    struct match match = {0};
    const struct proposal *at;
    for (uint32_t age = 0; (at = get_proposal(ring, age)); age++)
        if (is_same(&at->names[index].value, name))
            add_match(&match, &at->names[0].value);
    return match;
}

/* A replica may vote in one view with the name that a proposal has in another. That shows a fault of the replica and
 * none of `named`, so the vote is for that proposal, and the rules judge it. */
static struct tc_value try_other_views(const struct tc_item_source *from, const struct tc_statement *s)
{
    const struct proposal *at;
    for (uint32_t age = 0; age < TRIED_MAX && (at = get_proposal(&from->p->names->rings[SENT], age)); age++) {
        struct tc_statement moved = *s;
        moved.view = at->view;
        if (at->sequence == s->sequence && at->view != s->view && is_for(from, &moved, at, false))
            return at->names[0].value;
    }
    return (struct tc_value){0};
}

void tc_names_resolve(const struct tc_item_source *from, struct tc_statement *s, bool is_draft)
{
    const struct tc_saying *says = &from->p->description->says[s->type - 1];
    struct tc_audit *audit = &from->p->audits[s->type];
    struct tc_value value = {0};
    if (s->value.state != TC_VALUE_BYTES && says->value.kind != TC_TERM_OF_SIGNATURE)
        return;
    for (int i = SENT; value.state == TC_VALUE_ABSENT && i <= (is_draft ? DRAFTS : SENT); i++) {
        const struct ring *ring = &from->p->names->rings[i];
        value = says->named.name > 0 ? find_by_name(ring, says->named.name, &s->value).value
                                     : try_values(from, ring, s, is_draft);
    }
    if (value.state == TC_VALUE_ABSENT && says->named.function > 0 && s->kind == TC_KIND_VOTE &&
        !from->parts->is_forged)
        value = try_other_views(from, s);
    s->value = value;
    audit->resolved += from->counts && value.state == TC_VALUE_BYTES;
    audit->unresolved += from->counts && value.state != TC_VALUE_BYTES;
}

static bool has_ends(struct tc_slice digest, const struct tc_answer *decision)
{
    const struct tc_slice first = decision->bytes, last = decision->suffix;
    return digest.len >= first.len + last.len && tc_slices_equal((struct tc_slice){digest.data, first.len}, first) &&
           tc_slices_equal((struct tc_slice){digest.data + digest.len - last.len, last.len}, last);
}

struct tc_value tc_names_find_decided(const struct tc_described *p, const struct tc_answer *decision,
                                      bool *is_ambiguous)
{
    const struct tc_seen_proposal *seen;
    const struct proposal *at;
    struct match match = {0};
    struct tc_value name;
    if (!decision->is_prefix) {
        tc_value_read_bytes(decision->bytes, &name);
        match.value = name;
        if (name.state != TC_VALUE_NIL)
            match = find_by_name(&p->names->rings[SENT], decision->named, &name);
        *is_ambiguous = match.is_ambiguous;
        return match.value;
    }
    for (uint32_t age = 0; p->names && (at = get_proposal(&p->names->rings[SENT], age)); age++)
        if (has_ends(get_bytes(&at->names[decision->named]), decision))
            add_match(&match, &at->names[0].value);
    for (uint32_t age = 0; !p->names && (seen = tc_seen_at(p->seen, age)); age++)
        if (has_ends((struct tc_slice){seen->value.bytes, TC_VALUE_SIZE}, decision))
            add_match(&match, &seen->value);
    *is_ambiguous = match.is_ambiguous;
    return match.value;
}

bool tc_names_read(const struct tc_protocol *self, const struct tc_statement *s, struct tc_value *name)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_saying *says = tc_saying_of(self, s);
    uint8_t buffer[TC_DIGEST_MAX];
    *name = (struct tc_value){0};
    if (!says || !tc_names_are_used(says))
        return false;
    tc_arena_reset(&p->scratch);
    const struct tc_slice digest = tc_described_digest(p, s, &p->scratch, buffer);
    if (digest.len > 0)
        tc_value_read_bytes(digest, name);
    return true;
}
