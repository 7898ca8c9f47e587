#include "nil_vote.h"

#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/tree.h"

#define DIGEST_MAX 64 /* bytes; a longer value of a proposal is taken for its block, which votes name by a hash */

/* False: a function computes the value, or the message lacks the field. */
static bool read_field(const struct tc_description *d, const struct tc_statement *s, struct tc_field_value *out)
{
    const struct tc_term *term = &d->says[s->type - 1].value;
    return term->kind == TC_TERM_PATH && s->parts && tc_path_get(&term->path, s->parts, s->fields, out) == 0;
}

/* The message that holds the value's field, and the field's name. False: there is none. */
static bool find_member(const struct tc_description *d, const struct tc_statement *s, struct tc_fields *holder,
                        const char **name)
{
    const struct tc_term *term = &d->says[s->type - 1].value;
    if (term->kind != TC_TERM_PATH || term->path.count == 0 || !s->parts)
        return false;
    struct tc_path up = term->path;
    struct tc_field_value value = {.message = tc_path_root(&up, s->parts, s->fields)};
    *name = term->path.steps[--up.count].name;
    if (up.count > 0 && tc_path_get(&up, s->parts, s->fields, &value) != 0)
        return false;
    *holder = value.message;
    return holder->base != NULL;
}

/* In JSON and MessagePack, a member that is null or absent has no field that takes the value. `like` is NULL, or the
 * proposal whose member is copied in its place. */
static int add_member(const struct tc_description *d, const struct tc_statement *vote, const struct tc_statement *like,
                      const struct tc_field_value *value, struct tc_arena *arena)
{
    struct tc_output out = {.arena = arena};
    struct tc_fields holder;
    struct tc_slice text;
    const char *name;
    if (!like || !find_member(d, like, &holder, &name) || tc_json_member(holder, name, arena, &text) != 0) {
        d->codec->syntax->put(&out, value->type == TC_FIELD_STRING ? TC_TREE_STRING : TC_TREE_BYTES, value,
                              (struct tc_tree_like){.spelling = tc_tree_spelling(vote->fields)});
        if (tc_output_finish(&out, &text) != 0)
            return TC_ELIMIT;
    }
    if (!find_member(d, vote, &holder, &name) || !tc_tree_syntax(holder.descriptor))
        return TC_ENOT_FOUND;
    return tc_tree_replace(holder, name, text, arena);
}

int tc_nil_vote_shape(const struct tc_description *d, const struct tc_statement *vote,
                      const struct tc_statement *proposal, struct tc_slice digest, struct tc_arena *arena)
{
    const struct tc_term *term = &d->says[vote->type - 1].value;
    struct tc_field_value present, proposed;
    struct tc_slice listed;
    if (term->kind != TC_TERM_PATH || tc_listed_get(&term->path, vote->parts, vote->fields, arena, &listed) == 0)
        return 0;
    const bool is_present = read_field(d, vote, &present);
    const bool is_text = is_present ? present.type == TC_FIELD_STRING : d->codec == &tc_json_codec;
    if (is_present && ((!is_text && present.type != TC_FIELD_BYTES) || present.bytes.len >= TC_VALUE_KEPT))
        return 0;
    const bool is_digest = digest.len <= DIGEST_MAX;
    struct tc_field_value shaped = {.type = is_text ? TC_FIELD_STRING : TC_FIELD_BYTES, .bytes = digest};
    if (digest.len == 0 || !is_digest)
        shaped.bytes = (struct tc_slice){proposal->value.bytes, TC_VALUE_SIZE};
    if (is_text && tc_text_encode(shaped.bytes, true, arena, &shaped.bytes) != 0)
        return TC_ELIMIT;
    if (!is_present && d->codec->syntax)
        return add_member(d, vote, is_digest ? proposal : NULL, &shaped, arena);
    if (is_digest && read_field(d, proposal, &proposed) && (!is_present || proposed.type == present.type))
        shaped = proposed;
    return tc_path_set(&term->path, vote->parts, vote->fields, &shaped, arena);
}
