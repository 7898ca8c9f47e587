/* Reads attributes. Those of the encoding's own crate are understood, known to leave the bytes alone, or make the
 * layout unknown. */
#include "layout_reader.h"

#include <string.h>

#define SHOWN_MAX 80 /* bytes of an attribute in a message */

enum truth { NO, MAYBE, YES }; /* all() is the least of its conditions, any() the greatest */

/* Of serde, borsh and parity-scale-codec: they concern names, bounds, schemas, or only the reading. */
static const char harmless[] =
    "alias borrow bound crate decode_bound decode_with_mem_tracking_bound default deny_unknown_fields deserialize_with "
    "dumb_trait_bound encode_bound expecting from getter init mel_bound other remote rename rename_all "
    "rename_all_fields schema skip_deserializing transparent try_from";

/* What stands between the quotes of a string; empty for other tokens. */
static struct tc_slice get_string(const struct tc_tokens *t)
{
    const bool is_string = t->kind == TC_TOKEN_LITERAL && t->text.len >= 2 && t->text.data[0] == '"';
    return is_string ? (struct tc_slice){t->text.data + 1, t->text.len - 2} : (struct tc_slice){NULL, 0};
}

static bool is_word(struct tc_slice text, const char *word)
{
    return text.len > 0 && text.len == strlen(word) && memcmp(text.data, word, text.len) == 0;
}

/* The text from the current token to the next comma or closing bracket. */
static struct tc_slice peek_entry(const struct tc_layout_reader *r)
{
    struct tc_tokens ahead = r->tokens;
    return tc_tokens_skip_to(&ahead, ",", false);
}

static const char *describe(struct tc_layout_reader *r, const char *name, struct tc_slice text, const char *why)
{
    const int len = text.len < SHOWN_MAX ? (int)text.len : SHOWN_MAX;
    const char *made = tc_build_text(&r->schema->build, "#[%s(%.*s)] %s", name, len, (const char *)text.data, why);
    return made ? made : "";
}

/* Goes behind the entry of a list. False: it was the last one. */
static bool end_entry(struct tc_layout_reader *r)
{
    (void)tc_tokens_skip_to(&r->tokens, ",", false);
    return tc_tokens_take(&r->tokens, ",") && !tc_layout_is_at(r, ")");
}

/* ---- conditions ---- */

static enum truth has_feature(const struct tc_layout_reader *r, struct tc_slice name)
{
    for (size_t i = 0; i < r->input->feature_count; i++)
        if (is_word(name, r->input->features[i]))
            return YES;
    if (is_word(name, "std") || is_word(name, r->schema->encoding->attribute))
        return YES;
    return r->input->features ? NO : MAYBE;
}

/* As for a program that is built to run on Linux. */
static enum truth read_condition(struct tc_layout_reader *r, unsigned depth)
{
    struct tc_tokens *t = &r->tokens;
    const struct tc_slice text = peek_entry(r);
    const bool is_all = tc_tokens_is(t, "all"), is_not = tc_tokens_is(t, "not");
    if (text.len > 0 && text.len == r->assumed.len && memcmp(text.data, r->assumed.data, text.len) == 0)
        return YES;
    if (tc_tokens_is_in(t, "test doc doctest docsrs fuzzing kani loom miri msim windows"))
        return NO;
    if (tc_tokens_is(t, "unix"))
        return YES;
    if (tc_tokens_take(t, "feature"))
        return tc_tokens_take(t, "=") ? has_feature(r, get_string(t)) : MAYBE;
    if (!tc_tokens_is_in(t, "all any not") || depth == TC_LAYOUT_NESTED_MAX)
        return MAYBE;
    tc_tokens_next(t);
    if (!tc_tokens_take(t, "("))
        return MAYBE;
    enum truth result = is_all ? YES : NO;
    for (bool has_more = !tc_tokens_is(t, ")"); has_more; has_more = end_entry(r)) {
        const enum truth one = read_condition(r, depth + 1);
        result = (one < result) == is_all ? one : result;
    }
    (void)tc_tokens_take(t, ")");
    return is_not ? (enum truth)(YES - result) : result;
}

/* ---- entries ---- */

/* with = "module", serialize_with = "module::serialize". False: it is not known what that writes. */
static bool read_with(struct tc_slice path, struct tc_layout_attributes *out)
{
    struct tc_tokens t = tc_tokens_over(path);
    (void)tc_tokens_take(&t, "::");
    out->sized |= tc_tokens_is(&t, "serde_bytes");
    return tc_tokens_is_in(&t, "serde_bytes serde_big_array BigArray serde_arrays");
}

/* One entry of #[serde(…)], #[borsh(…)] or #[codec(…)]. */
static void read_own_entry(struct tc_layout_reader *r, struct tc_layout_attributes *out)
{
    const struct tc_slice text = peek_entry(r);
    const struct tc_tokens key = r->tokens;
    struct tc_tokens value = key;
    tc_tokens_next(&value);
    (void)tc_tokens_take(&value, "=");
    if (tc_tokens_is_in(&key, "skip skip_serializing"))
        out->skip = true;
    else if (tc_tokens_is(&key, "compact"))
        out->compact = true;
    else if (tc_tokens_is(&key, "use_discriminant"))
        out->by_value = !tc_tokens_is(&value, "false");
    else if (tc_tokens_is(&key, "index"))
        out->index = value.kind == TC_TOKEN_LITERAL ? get_string(&value) : tc_tokens_skip_to(&value, ",", false);
    else if (tc_tokens_is_in(&key, "into encoded_as") && get_string(&value).len > 0)
        out->written_as = get_string(&value);
    else if (!(tc_tokens_is_in(&key, "with serialize_with") && read_with(get_string(&value), out)) &&
             !tc_tokens_is_in(&key, harmless))
        out->doubt = describe(r, r->schema->encoding->attribute, text, "is not understood");
}

static void read_derive(struct tc_layout_reader *r, struct tc_layout_attributes *out)
{
    const struct tc_layout_encoding *encoding = r->schema->encoding;
    const struct tc_tokens name = tc_tokens_take_path(&r->tokens);
    out->has_derive = true;
    if (strcmp(encoding->attribute, "serde") == 0 && tc_tokens_is_in(&name, "Serialize_repr Deserialize_repr"))
        out->is_derived = out->by_value = out->as_repr = true;
    out->is_written |= tc_tokens_is_in(&name, encoding->writers);
    out->is_derived |= out->is_written || tc_tokens_is_in(&name, encoding->readers);
    if (strcmp(encoding->attribute, "serde") == 0 && tc_tokens_is_in(&name, "SerializeDisplay Serialize_enum_str"))
        out->doubt = describe(r, "derive", name.text, "is not understood");
}

static void read_repr(struct tc_layout_reader *r, struct tc_layout_attributes *out)
{
    static const char *const names[] = {"u8 i8", "u16 i16", "u32 i32", "u64 i64 usize isize"};
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
        if (tc_tokens_is_in(&r->tokens, names[i])) {
            out->size = (uint8_t)(1u << i);
            out->is_signed = r->tokens.text.data[0] == 'i';
        }
}

/* ---- attributes ---- */

static void read_attribute(struct tc_layout_reader *r, unsigned depth, struct tc_layout_attributes *out);

static bool changes_bytes(const struct tc_layout_attributes *a)
{
    return a->is_absent || a->condition || a->doubt || a->skip || a->compact || a->sized || a->by_value ||
           a->index.len > 0 || a->written_as.len > 0;
}

/* cfg_attr(condition, attributes…). A condition under which the encoding is derived holds, or there were no messages.
 */
static void read_conditional(struct tc_layout_reader *r, unsigned depth, struct tc_layout_attributes *out)
{
    const struct tc_slice condition = peek_entry(r);
    const enum truth truth = read_condition(r, 0);
    const struct tc_tokens start = r->tokens;
    struct tc_layout_attributes seen = {0};
    while (truth != NO && end_entry(r))
        read_attribute(r, depth + 1, truth == YES ? out : &seen);
    if (seen.is_derived) {
        r->assumed = condition;
        r->tokens = start;
        while (end_entry(r))
            read_attribute(r, depth + 1, out);
    } else if (changes_bytes(&seen) || (seen.size > 0 && r->schema->encoding->length == TC_LAYOUT_NONE)) {
        out->doubt = describe(r, "cfg_attr", condition, "may or may not hold");
    }
}

static void read_attribute(struct tc_layout_reader *r, unsigned depth, struct tc_layout_attributes *out)
{
    const char *own = r->schema->encoding->attribute;
    const bool is_serde = strcmp(own, "serde") == 0;
    const struct tc_tokens name = tc_tokens_take_path(&r->tokens);
    out->skip |= tc_tokens_is(&name, "borsh_skip") && strcmp(own, "borsh") == 0;
    if (is_serde && tc_tokens_is(&name, "skip_serializing_none"))
        out->doubt = "#[skip_serializing_none] is not understood";
    if (!tc_tokens_take(&r->tokens, "("))
        return;
    const struct tc_slice text = peek_entry(r);
    void (*read_entry)(struct tc_layout_reader *, struct tc_layout_attributes *) =
        tc_tokens_is(&name, own)        ? read_own_entry
        : tc_tokens_is(&name, "derive") ? read_derive
        : tc_tokens_is(&name, "repr")   ? read_repr
                                        : NULL;
    for (bool has_more = read_entry && text.len > 0; has_more; has_more = end_entry(r))
        read_entry(r, out);
    if (tc_tokens_is(&name, "cfg")) {
        const enum truth truth = read_condition(r, 0);
        out->is_absent |= truth == NO;
        out->condition = truth == MAYBE ? describe(r, "cfg", text, "may or may not hold") : out->condition;
    } else if (tc_tokens_is(&name, "cfg_attr") && depth < 4) {
        read_conditional(r, depth, out);
    } else if (tc_tokens_is(&name, "cfg_attr")) {
        out->doubt = describe(r, "cfg_attr", text, "is nested too deep");
    } else if (is_serde && tc_tokens_is(&name, "serde_as") && tc_tokens_is_in(&r->tokens, "as serialize_as")) {
        out->doubt = describe(r, "serde_as", text, "is not understood");
    }
    (void)tc_tokens_skip_to(&r->tokens, "", false);
    (void)tc_tokens_take(&r->tokens, ")");
}

/* `pub`, `pub(crate)` and `pub(in path)`, but of `pub (u8, u8)` only the first word. */
static void skip_visibility(struct tc_tokens *t)
{
    if (!tc_tokens_take(t, "pub") || !tc_tokens_is(t, "("))
        return;
    struct tc_tokens ahead = *t;
    tc_tokens_next(&ahead);
    const bool is_path = tc_tokens_is(&ahead, "in"), is_scope = tc_tokens_is_in(&ahead, "crate self super");
    tc_tokens_next(&ahead);
    if (!is_path && !(is_scope && tc_tokens_is(&ahead, ")")))
        return;
    *t = ahead;
    (void)tc_tokens_skip_to(t, "", false);
    (void)tc_tokens_take(t, ")");
}

struct tc_layout_attributes tc_layout_read_attributes(struct tc_layout_reader *r)
{
    struct tc_layout_attributes out = {0}, inner = {0};
    while (tc_tokens_take(&r->tokens, "#")) {
        const bool is_inner = tc_tokens_take(&r->tokens, "!"); /* of the module */
        if (!tc_layout_expect(r, "["))
            break;
        read_attribute(r, 0, is_inner ? &inner : &out);
        (void)tc_tokens_skip_to(&r->tokens, "", false);
        if (!tc_layout_expect(r, "]"))
            break;
    }
    skip_visibility(&r->tokens);
    return out;
}
