/* Reads declarations from Rust source. Names stay names here, because they may be declared further down. */
#include "layout_parts.h"
#include "layout_tokens.h"

#include <string.h>

#define NESTED_MAX 32 /* types in each other's parameters */

struct reader {
    struct tc_tokens tokens;
    struct tc_schema *schema;
    struct tc_layout_declaration **last;
    struct tc_error *err;
    int rc;
};

/* What attributes say about the item, field or variant behind them. */
struct attributes {
    bool skip, compact, by_value, has_index;
    uint32_t index;
    uint8_t size; /* of the tag; 0: not given */
};

static bool fail(struct reader *r, const char *expected)
{
    const struct tc_tokens *t = &r->tokens;
    const int len = t->text.len < 32 ? (int)t->text.len : 32;
    if (r->rc == 0)
        r->rc = tc_error_set(r->err, TC_EUSAGE, "%s, line %u: expected %s, found %s%.*s%s", r->schema->source, t->line,
                             expected, len ? "'" : "the end", len, (const char *)t->text.data, len ? "'" : "");
    return false;
}

static void *allocate(struct reader *r, size_t size)
{
    void *made = tc_build_alloc(&r->schema->build, size);
    if (!made && r->rc == 0)
        r->rc = tc_error_set(r->err, TC_ELIMIT, "%s declares too many types", r->schema->source);
    return made;
}

static bool is_at(const struct reader *r, const char *text)
{
    return tc_tokens_is(&r->tokens, text);
}

static bool take(struct reader *r, const char *text)
{
    if (!is_at(r, text))
        return false;
    tc_tokens_next(&r->tokens);
    return true;
}

static bool expect(struct reader *r, const char *text)
{
    return take(r, text) || fail(r, text);
}

/* The current name, which must be there. */
static const char *take_name(struct reader *r, const char *expected)
{
    const struct tc_slice text = r->tokens.text;
    if (r->tokens.kind != TC_TOKEN_NAME) {
        fail(r, expected);
        return NULL;
    }
    char *name = allocate(r, text.len + 1);
    if (name)
        memcpy(name, text.data, text.len);
    tc_tokens_next(&r->tokens);
    return name;
}

/* Whether the token opens (1) or closes (-1) brackets. */
static int get_depth(const struct reader *r, bool with_angles)
{
    const uint8_t c = r->tokens.kind == TC_TOKEN_SIGN && r->tokens.text.len == 1 ? r->tokens.text.data[0] : 0;
    if (c == '(' || c == '[' || c == '{' || (with_angles && c == '<'))
        return 1;
    return c == ')' || c == ']' || c == '}' || (with_angles && c == '>') ? -1 : 0;
}

/* Goes to the first of `ends` (characters) that stands in no brackets, or to a bracket that closes more than was
 * opened.
 * `<` and `>` are brackets in types, and signs of arithmetic elsewhere. */
static void skip_to(struct reader *r, const char *ends, bool is_type)
{
    for (int depth = 0; r->tokens.kind != TC_TOKEN_END; tc_tokens_next(&r->tokens)) {
        const bool is_sign = r->tokens.kind == TC_TOKEN_SIGN && r->tokens.text.len == 1;
        if (depth == 0 && is_sign && strchr(ends, r->tokens.text.data[0]))
            return;
        depth += get_depth(r, is_type);
        if (depth < 0)
            return;
    }
}

/* ---- attributes ---- */

static void read_attribute(struct reader *r, struct attributes *out)
{
    const char *wanted = r->schema->encoding->attribute;
    const bool is_ours = wanted[0] && is_at(r, wanted), is_repr = is_at(r, "repr");
    out->skip |= is_at(r, "borsh_skip") && strcmp(wanted, "borsh") == 0;
    for (int depth = 0; r->tokens.kind != TC_TOKEN_END; tc_tokens_next(&r->tokens)) {
        depth += get_depth(r, false);
        if (depth < 0)
            return;
        out->skip |= is_ours && is_at(r, "skip");
        out->compact |= is_ours && is_at(r, "compact");
        out->by_value |= is_ours && is_at(r, "use_discriminant");
        if (is_ours && out->by_value && is_at(r, "false"))
            out->by_value = false;
        if (is_ours && is_at(r, "index"))
            out->has_index = true;
        else if (is_ours && out->has_index)
            (void)tc_tokens_number(&r->tokens, &out->index);
        if (is_repr)
            out->size = is_at(r, "u8")    ? 1
                        : is_at(r, "u16") ? 2
                        : is_at(r, "u32") ? 4
                        : is_at(r, "u64") ? 8
                                          : out->size;
    }
}

/* `pub`, `pub(crate)` and `pub(in path)`, but of `pub (u8, u8)` only the first word. */
static void skip_visibility(struct reader *r)
{
    if (!take(r, "pub") || !is_at(r, "("))
        return;
    struct tc_tokens ahead = r->tokens;
    tc_tokens_next(&ahead);
    const bool is_path = tc_tokens_is(&ahead, "in");
    const bool is_scope =
        tc_tokens_is(&ahead, "crate") || tc_tokens_is(&ahead, "self") || tc_tokens_is(&ahead, "super");
    tc_tokens_next(&ahead);
    if (!is_path && !(is_scope && tc_tokens_is(&ahead, ")")))
        return;
    r->tokens = ahead;
    skip_to(r, ")", false);
    (void)take(r, ")");
}

/* Attributes and the visibility behind them. */
static struct attributes read_attributes(struct reader *r)
{
    struct attributes out = {0};
    while (take(r, "#")) {
        (void)take(r, "!");
        if (!expect(r, "["))
            break;
        read_attribute(r, &out);
        if (!expect(r, "]"))
            break;
    }
    skip_visibility(r);
    return out;
}

/* ---- types ---- */

static struct tc_layout *read_type(struct reader *r, unsigned depth);

static struct tc_layout *make(struct reader *r, struct tc_layout layout)
{
    struct tc_layout *made = allocate(r, sizeof *made);
    if (made)
        *made = layout;
    return made;
}

/* Functions, traits and other types that no message has. */
static struct tc_layout *skip_type(struct reader *r)
{
    const int len = r->tokens.text.len < 64 ? (int)r->tokens.text.len : 64;
    const char *name = tc_build_text(&r->schema->build, "%.*s …", len, (const char *)r->tokens.text.data);
    if (r->tokens.kind == TC_TOKEN_END || get_depth(r, true) < 0)
        fail(r, "a type");
    skip_to(r, ",;=", true);
    return make(r, (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = name ? name : ""});
}

/* [T], [T; 32], [T; SIZE] */
static struct tc_layout *read_array(struct reader *r, unsigned depth)
{
    struct tc_layout list = {.kind = TC_LAYOUT_LIST, .inner = read_type(r, depth + 1)};
    if (take(r, ";")) {
        list.is_fixed = true;
        while (r->tokens.kind == TC_TOKEN_NAME && r->rc == 0) { /* the last part of a path */
            list.name = take_name(r, "a number");
            (void)take(r, "::");
        }
        if (!list.name && !tc_tokens_number(&r->tokens, &list.count))
            fail(r, "a number");
        if (!list.name)
            tc_tokens_next(&r->tokens);
        if (!is_at(r, "]")) { /* a computation */
            list.name = "the length of an array";
            skip_to(r, "]", false);
        }
    }
    return expect(r, "]") ? make(r, list) : NULL;
}

/* Types between `(` and `)`, with attributes and `pub`, as in a tuple struct. */
static struct tc_layout_part *read_tuple(struct reader *r, unsigned depth, uint32_t *count)
{
    struct tc_layout_part *first = NULL, **last = &first;
    *count = 0;
    while (r->rc == 0 && !take(r, ")")) {
        const struct attributes attributes = read_attributes(r);
        const bool is_marker = is_at(r, "PhantomData");
        struct tc_layout_part part = {.line = r->tokens.line, .layout = read_type(r, depth + 1)};
        if (attributes.compact)
            part.layout = make(r, (struct tc_layout){.kind = TC_LAYOUT_NAME, .name = "Compact", .inner = part.layout});
        if (!is_at(r, ")") && !expect(r, ","))
            break;
        if (attributes.skip || is_marker)
            continue;
        part.name = tc_build_text(&r->schema->build, "_%u", *count);
        *last = allocate(r, sizeof part);
        if (!*last)
            break;
        **last = part;
        last = &(*last)->next;
        ++*count;
    }
    return first;
}

/* a::b::Name<'a, T, U>: its last name, and the first two types. */
static struct tc_layout *read_path(struct reader *r, unsigned depth)
{
    struct tc_layout path = {.kind = TC_LAYOUT_NAME};
    do
        path.name = take_name(r, "a type");
    while (take(r, "::") && !is_at(r, "<"));
    if (is_at(r, "(") || is_at(r, "!"))
        return skip_type(r);
    if (!take(r, "<"))
        return make(r, path);
    while (r->rc == 0 && !take(r, ">")) {
        if (r->tokens.kind == TC_TOKEN_LIFETIME) {
            tc_tokens_next(&r->tokens);
        } else {
            struct tc_layout *argument = read_type(r, depth + 1);
            struct tc_layout **into = path.inner ? &path.second : &path.inner;
            *into = *into ? *into : argument;
        }
        if (!is_at(r, ">") && !expect(r, ","))
            return NULL;
    }
    return make(r, path);
}

static struct tc_layout *read_type(struct reader *r, unsigned depth)
{
    static const char *const others[] = {"dyn", "fn", "impl", "unsafe", "extern", "for"};
    if (depth > NESTED_MAX)
        fail(r, "types that are nested less");
    if (r->rc != 0)
        return NULL;
    while (take(r, "&") || take(r, "mut") || r->tokens.kind == TC_TOKEN_LIFETIME)
        if (r->tokens.kind == TC_TOKEN_LIFETIME)
            tc_tokens_next(&r->tokens);
    if (take(r, "["))
        return read_array(r, depth);
    if (take(r, "(")) {
        struct tc_layout tuple = {.kind = TC_LAYOUT_TUPLE};
        tuple.parts = read_tuple(r, depth, &tuple.part_count);
        return make(r, tuple);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (is_at(r, others[i]))
            return skip_type(r);
    (void)take(r, "::");
    return r->tokens.kind == TC_TOKEN_NAME ? read_path(r, depth) : skip_type(r);
}

/* ---- items ---- */

/* Fields between `{` and `}`. */
static struct tc_layout_part *read_fields(struct reader *r, uint32_t *count)
{
    struct tc_layout_part *first = NULL, **last = &first;
    *count = 0;
    while (r->rc == 0 && !take(r, "}")) {
        const struct attributes attributes = read_attributes(r);
        struct tc_layout_part part = {.line = r->tokens.line, .name = take_name(r, "the name of a field")};
        if (!part.name || !expect(r, ":"))
            break;
        part.layout = read_type(r, 0);
        if (attributes.compact)
            part.layout = make(r, (struct tc_layout){.kind = TC_LAYOUT_NAME, .name = "Compact", .inner = part.layout});
        if (!is_at(r, "}") && !expect(r, ","))
            break;
        if (attributes.skip)
            continue;
        *last = allocate(r, sizeof part);
        if (!*last)
            break;
        **last = part;
        last = &(*last)->next;
        ++*count;
    }
    return first;
}

/* <'a, T: Clone>: whether there are others than lifetimes. */
static bool read_parameters(struct reader *r)
{
    bool is_generic = false;
    if (!take(r, "<"))
        return false;
    while (r->rc == 0 && !take(r, ">")) {
        is_generic |= r->tokens.kind == TC_TOKEN_NAME;
        skip_to(r, ",>", true);
        if (!take(r, ",") && !is_at(r, ">"))
            fail(r, ">");
    }
    return is_generic;
}

static struct tc_layout_declaration *declare(struct reader *r)
{
    struct tc_layout_declaration *made = allocate(r, sizeof *made);
    if (!made)
        return NULL;
    made->line = r->tokens.line;
    made->name = take_name(r, "the name of a type");
    if (read_parameters(r))
        made->unknown = made->name;
    *r->last = made;
    r->last = &made->next;
    return made;
}

static void read_struct(struct reader *r)
{
    struct tc_layout_declaration *made = declare(r);
    struct tc_layout layout = {.kind = TC_LAYOUT_STRUCT};
    if (!made)
        return;
    if (is_at(r, "where"))
        skip_to(r, "{;", true);
    if (take(r, "{")) {
        layout.parts = read_fields(r, &layout.part_count);
    } else if (take(r, "(")) {
        layout.parts = read_tuple(r, 0, &layout.part_count);
        skip_to(r, ";", true);
        made->is_transparent = layout.part_count == 1;
    } else {
        expect(r, ";");
    }
    made->layout = made->is_transparent ? layout.parts->layout : make(r, layout);
}

/* What a variant holds: nothing, a value, or a struct. */
static struct tc_layout *read_variant_data(struct reader *r)
{
    struct tc_layout layout = {.kind = TC_LAYOUT_STRUCT};
    if (take(r, "{")) {
        layout.parts = read_fields(r, &layout.part_count);
    } else if (take(r, "(")) {
        layout.parts = read_tuple(r, 0, &layout.part_count);
        if (layout.part_count == 1)
            return layout.parts->layout;
    } else {
        layout.kind = TC_LAYOUT_UNIT;
    }
    return make(r, layout);
}

/* The variants, each with its tag. */
static struct tc_layout_part *read_variants(struct reader *r, bool by_value, uint32_t *count)
{
    struct tc_layout_part *first = NULL, **last = &first;
    uint32_t position = 0, value = 0;
    *count = 0;
    for (; r->rc == 0 && !take(r, "}"); position++, value++) {
        const struct attributes attributes = read_attributes(r);
        struct tc_layout_part part = {.line = r->tokens.line, .name = take_name(r, "the name of a variant")};
        if (!part.name)
            break;
        part.layout = read_variant_data(r);
        if (take(r, "=")) {
            if (!tc_tokens_number(&r->tokens, &value) && by_value)
                fail(r, "a number");
            skip_to(r, ",", false);
        }
        if (!is_at(r, "}") && !expect(r, ","))
            break;
        part.tag = attributes.has_index ? attributes.index : by_value ? value : position;
        if (attributes.skip)
            continue;
        *last = allocate(r, sizeof part);
        if (!*last)
            break;
        **last = part;
        last = &(*last)->next;
        ++*count;
    }
    return first;
}

static void read_enum(struct reader *r, const struct attributes *attributes)
{
    const struct tc_layout_encoding *encoding = r->schema->encoding;
    struct tc_layout_declaration *made = declare(r);
    struct tc_layout layout = {.kind = TC_LAYOUT_CHOICE, .number = encoding->tag};
    if (!made)
        return;
    skip_to(r, "{", true);
    if (!expect(r, "{"))
        return;
    /* Only in a packed struct an enum takes as many bytes in messages as in memory. */
    if (attributes->size > 0 && encoding->length == TC_LAYOUT_NONE)
        layout.number = attributes->size;
    layout.parts = read_variants(r, encoding->is_by_value || attributes->by_value, &layout.part_count);
    made->layout = make(r, layout);
}

/* const SIZE: usize = 32; */
static void read_constant(struct reader *r)
{
    struct tc_layout_constant constant = {.next = r->schema->constants};
    if (r->tokens.kind == TC_TOKEN_NAME && !is_at(r, "fn")) {
        constant.name = take_name(r, "a name");
        skip_to(r, "=;", true);
        (void)take(r, "=");
        if (tc_tokens_number(&r->tokens, &constant.value)) {
            tc_tokens_next(&r->tokens);
            struct tc_layout_constant *made = is_at(r, ";") ? allocate(r, sizeof *made) : NULL;
            if (made) {
                *made = constant;
                r->schema->constants = made;
            }
        }
    }
}

/* Anything else, to behind its `;` or its `{ … }`. */
static void skip_item(struct reader *r)
{
    for (int depth = 0; r->tokens.kind != TC_TOKEN_END;) {
        const int change = get_depth(r, false);
        const bool is_end = (depth == 0 && is_at(r, ";")) || (depth == 1 && is_at(r, "}")) || depth + change < 0;
        depth += change;
        tc_tokens_next(&r->tokens);
        if (is_end)
            return;
    }
}

int tc_layout_read(struct tc_schema *schema, struct tc_slice text, struct tc_error *err)
{
    struct reader r = {.tokens = tc_tokens_over(text), .schema = schema, .last = &schema->declarations, .err = err};
    while (r.rc == 0 && r.tokens.kind != TC_TOKEN_END) {
        const struct attributes attributes = read_attributes(&r);
        if (take(&r, "struct")) {
            read_struct(&r);
        } else if (take(&r, "enum")) {
            read_enum(&r, &attributes);
        } else if (take(&r, "type")) {
            struct tc_layout_declaration *made = declare(&r);
            if (made && expect(&r, "=")) {
                made->layout = read_type(&r, 0);
                made->is_transparent = true;
            }
        } else if (r.rc == 0) {
            if (take(&r, "const"))
                read_constant(&r);
            skip_item(&r);
        }
    }
    return r.rc;
}
