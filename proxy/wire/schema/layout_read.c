/* Reads declarations from Rust source. Names stay names here, because they may be declared further down. */
#include "layout_reader.h"

#include <string.h>

static bool fail(struct tc_layout_reader *r, const char *expected)
{
    const struct tc_tokens *t = &r->tokens;
    const int len = t->text.len < 32 ? (int)t->text.len : 32;
    if (r->rc == 0)
        r->rc = tc_error_set(r->err, TC_EUSAGE, "%s, line %u: expected %s, found %s%.*s%s", r->scope->file->source,
                             t->line, expected, len ? "'" : "the end", len, (const char *)t->text.data, len ? "'" : "");
    return false;
}

static void *allocate(struct tc_layout_reader *r, size_t size)
{
    void *made = tc_build_alloc(&r->schema->build, size);
    if (!made && r->rc == 0)
        r->rc = tc_error_set(r->err, TC_ELIMIT, "%s declares too many types", r->scope->file->source);
    return made;
}

static bool take(struct tc_layout_reader *r, const char *text)
{
    return tc_tokens_take(&r->tokens, text);
}

bool tc_layout_expect(struct tc_layout_reader *r, const char *text)
{
    return take(r, text) || fail(r, text);
}

static struct tc_slice skip_to(struct tc_layout_reader *r, const char *ends, bool is_type)
{
    return tc_tokens_skip_to(&r->tokens, ends, is_type);
}

/* The current name, which must be there. */
static const char *take_name(struct tc_layout_reader *r, const char *expected)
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

/* A list of parts while it is read. */
struct list {
    struct tc_layout_part *first, *last;
    uint32_t count;
};

static void append(struct tc_layout_reader *r, struct list *list, struct tc_layout_part part)
{
    struct tc_layout_part *made = allocate(r, sizeof *made);
    if (!made)
        return;
    *made = part;
    *(list->last ? &list->last->next : &list->first) = made;
    list->last = made;
    list->count++;
}

/* ---- types ---- */

static struct tc_layout *read_type(struct tc_layout_reader *r, unsigned depth);

static struct tc_layout *make(struct tc_layout_reader *r, struct tc_layout layout)
{
    struct tc_layout *made = allocate(r, sizeof *made);
    if (made)
        *made = layout;
    return made;
}

/* Functions, traits, macros and other types that no message has, or that only the compiler knows. */
static struct tc_layout *skip_type(struct tc_layout_reader *r)
{
    const struct tc_slice text = skip_to(r, ",;=", true);
    const char *name = tc_build_text(&r->schema->build, "%.*s", text.len < 64 ? (int)text.len : 64, text.data);
    if (text.len == 0)
        fail(r, "a type");
    return make(r, (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = name ? name : ""});
}

/* The type as the attributes of a field, a variant or a declaration have it written. `part`: NULL for a declaration. */
static struct tc_layout *apply(struct tc_layout_reader *r, const struct tc_layout_attributes *a, struct tc_layout *type,
                               const char *part, unsigned line)
{
    if (a->doubt)
        return make(r, (struct tc_layout){.kind = TC_LAYOUT_MISSING,
                                          .name = tc_layout_doubt(r->schema, r->scope, r->owner, part, line, a->doubt),
                                          .inner = part ? type : NULL});
    if (a->written_as.len > 0 && !r->tokens.is_quoted) {
        struct tc_layout_reader inner = *r;
        inner.tokens = tc_tokens_over(a->written_as);
        inner.tokens.is_quoted = true;
        type = read_type(&inner, 0);
        r->rc = inner.rc;
    }
    if (a->compact || a->sized)
        return make(r,
                    (struct tc_layout){.kind = a->compact ? TC_LAYOUT_AS_COMPACT : TC_LAYOUT_AS_BYTES, .inner = type});
    return type;
}

/* Fields up to `end`: "}" for named ones, ")" for those of a tuple. */
static struct tc_layout read_fields(struct tc_layout_reader *r, enum tc_layout_kind kind, const char *end,
                                    unsigned depth)
{
    struct list list = {0};
    while (r->rc == 0 && !take(r, end)) {
        struct tc_layout_attributes a = tc_layout_read_attributes(r);
        struct tc_layout_part part = {.line = r->tokens.line};
        const bool is_marker = *end == ')' && tc_layout_is_at(r, "PhantomData");
        part.name =
            *end == ')' ? tc_build_text(&r->schema->build, "_%u", list.count) : take_name(r, "the name of a field");
        if (*end == '}' && !tc_layout_expect(r, ":"))
            break;
        a.doubt = a.doubt ? a.doubt : a.condition;
        part.layout = apply(r, &a, read_type(r, depth + 1), part.name, part.line);
        if (!tc_layout_is_at(r, end) && !tc_layout_expect(r, ","))
            break;
        if (!a.skip && !a.is_absent && !is_marker)
            append(r, &list, part);
    }
    return (struct tc_layout){.kind = kind, .parts = list.first, .part_count = list.count};
}

/* [T], [T; 32], [T; 2 * SIZE] */
static struct tc_layout *read_array(struct tc_layout_reader *r, unsigned depth)
{
    struct tc_layout list = {.kind = TC_LAYOUT_LIST, .inner = read_type(r, depth + 1), .path.scope = r->scope};
    list.is_fixed = take(r, ";");
    list.length = skip_to(r, "", false);
    if (list.is_fixed != (list.length.len > 0))
        fail(r, list.is_fixed ? "a number" : "; before the length");
    return tc_layout_expect(r, "]") ? make(r, list) : NULL;
}

/* a::b::Name<'a, T, 32> */
static struct tc_layout *read_path(struct tc_layout_reader *r, unsigned depth)
{
    const struct tc_tokens start = r->tokens;
    struct tc_layout named = {.kind = TC_LAYOUT_NAME, .path.scope = r->scope};
    struct list arguments = {0};
    tc_layout_take_path(&r->tokens, &named.path);
    if (tc_layout_is_at(r, "(") || tc_layout_is_at(r, "!")) {
        r->tokens = start;
        return skip_type(r);
    }
    for (bool is_open = take(r, "<"); is_open && r->rc == 0 && !take(r, ">");) {
        struct tc_tokens ahead = r->tokens;
        const struct tc_slice text = tc_tokens_skip_to(&ahead, ",", true);
        if (r->tokens.kind != TC_TOKEN_LIFETIME)
            append(r, &arguments, (struct tc_layout_part){.layout = read_type(r, depth + 1), .expression = text});
        r->tokens = ahead;
        if (!tc_layout_is_at(r, ">") && !tc_layout_expect(r, ","))
            return NULL;
    }
    named.parts = arguments.first;
    named.part_count = arguments.count;
    if (!tc_layout_is_at(r, "::"))
        return make(r, named);
    r->tokens = start;
    return skip_type(r);
}

static struct tc_layout *read_type(struct tc_layout_reader *r, unsigned depth)
{
    if (depth > TC_LAYOUT_NESTED_MAX)
        fail(r, "types that are nested less");
    if (r->rc != 0)
        return NULL;
    while (take(r, "&") || take(r, "mut") || r->tokens.kind == TC_TOKEN_LIFETIME)
        if (r->tokens.kind == TC_TOKEN_LIFETIME)
            tc_tokens_next(&r->tokens);
    if (take(r, "["))
        return read_array(r, depth);
    if (take(r, "("))
        return make(r, read_fields(r, TC_LAYOUT_TUPLE, ")", depth));
    (void)take(r, "::");
    if (r->tokens.kind != TC_TOKEN_NAME || tc_tokens_is_in(&r->tokens, "dyn fn impl unsafe extern for"))
        return skip_type(r);
    return read_path(r, depth);
}

/* ---- declarations ---- */

/* <'a, T: Clone = u8, const N: usize>, without the lifetimes. */
static struct list read_parameters(struct tc_layout_reader *r)
{
    struct list list = {0};
    for (bool is_open = take(r, "<"); is_open && r->rc == 0 && !take(r, ">");) {
        (void)tc_layout_read_attributes(r);
        struct tc_layout_part part = {.is_constant = take(r, "const")};
        if (r->tokens.kind == TC_TOKEN_NAME)
            part.name = take_name(r, "a name");
        skip_to(r, ",=", true);
        if (take(r, "=")) {
            struct tc_tokens ahead = r->tokens;
            part.expression = tc_tokens_skip_to(&ahead, ",", true);
            part.layout = read_type(r, 0);
            r->tokens = ahead;
        }
        if (part.name)
            append(r, &list, part);
        if (!take(r, ",") && !tc_layout_is_at(r, ">"))
            fail(r, ">");
    }
    return list;
}

static struct tc_layout_declaration *add_declaration(struct tc_layout_reader *r, enum tc_layout_item item,
                                                     const char *name, unsigned line)
{
    struct tc_layout_declaration *made = name ? allocate(r, sizeof *made) : NULL;
    if (!made)
        return NULL;
    *made = (struct tc_layout_declaration){.item = item, .name = name, .scope = r->scope, .line = line};
    *r->schema->last_declaration = made;
    r->schema->last_declaration = &made->next;
    return made;
}

/* What a struct or a variant holds: nothing, a value, or fields. */
static struct tc_layout *read_data(struct tc_layout_reader *r, enum tc_layout_kind empty)
{
    if (take(r, "{"))
        return make(r, read_fields(r, TC_LAYOUT_STRUCT, "}", 0));
    if (!take(r, "("))
        return make(r, (struct tc_layout){.kind = empty});
    const struct tc_layout tuple = read_fields(r, TC_LAYOUT_STRUCT, ")", 0);
    return tuple.part_count == 1 ? tuple.parts->layout : make(r, tuple);
}

static struct tc_layout *read_struct(struct tc_layout_reader *r)
{
    if (tc_layout_is_at(r, "where"))
        skip_to(r, "{;", true);
    const bool is_named = tc_layout_is_at(r, "{"), is_tuple = tc_layout_is_at(r, "(");
    struct tc_layout *made = read_data(r, TC_LAYOUT_STRUCT);
    if (is_tuple)
        skip_to(r, ";", true);
    else if (!is_named)
        tc_layout_expect(r, ";");
    return made;
}

static void read_variant(struct tc_layout_reader *r, struct list *variants)
{
    const struct tc_layout_attributes a = tc_layout_read_attributes(r);
    struct tc_layout_part part = {.line = r->tokens.line, .is_skipped = a.skip, .condition = a.condition};
    part.name = take_name(r, "the name of a variant");
    if (!part.name)
        return;
    part.layout = apply(r, &a, read_data(r, TC_LAYOUT_UNIT), part.name, part.line);
    if (take(r, "="))
        part.expression = skip_to(r, ",", false);
    if (a.index.len > 0)
        part.expression = a.index;
    if (a.doubt && r->schema->encoding->counts_places) /* a skip that may or may not hold moves the others */
        part.condition = a.doubt;
    if ((tc_layout_is_at(r, "}") || tc_layout_expect(r, ",")) && !a.is_absent)
        append(r, variants, part);
}

static struct tc_layout *read_enum(struct tc_layout_reader *r, struct tc_layout_attributes *a)
{
    const struct tc_layout_encoding *encoding = r->schema->encoding;
    struct tc_layout layout = {.kind = TC_LAYOUT_CHOICE, .number = encoding->tag};
    struct list variants = {0};
    skip_to(r, "{", true);
    for (tc_layout_expect(r, "{"); r->rc == 0 && !take(r, "}");)
        read_variant(r, &variants);
    /* In a packed struct, and by serde_repr, an enum takes as many bytes in messages as in memory. */
    if (a->size > 0 && (a->as_repr || encoding->length == TC_LAYOUT_NONE))
        layout.number = encoding->varint && a->size > 1 ? TC_LAYOUT_VARINT : a->size;
    if (a->as_repr && (a->size == 0 || (a->is_signed && layout.number == TC_LAYOUT_VARINT)))
        a->doubt = "serde_repr without an unsigned #[repr] is not understood";
    layout.is_by_value = encoding->is_by_value || a->by_value;
    layout.parts = variants.first;
    layout.part_count = variants.count;
    return make(r, layout);
}

/* struct, enum or type. */
static void read_declaration(struct tc_layout_reader *r, struct tc_layout_attributes *a)
{
    const bool is_struct = tc_layout_is_at(r, "struct"), is_enum = tc_layout_is_at(r, "enum");
    tc_tokens_next(&r->tokens);
    const unsigned line = r->tokens.line;
    r->owner = take_name(r, "the name of a type");
    struct tc_layout_declaration *made = add_declaration(r, TC_LAYOUT_TYPE, r->owner, line);
    if (!made)
        return;
    const struct list parameters = read_parameters(r);
    made->parameters = parameters.first;
    made->parameter_count = parameters.count;
    if (!is_struct && !is_enum)
        skip_to(r, "=;", true);
    struct tc_layout *layout = is_struct                  ? read_struct(r)
                               : is_enum                  ? read_enum(r, a)
                               : tc_layout_expect(r, "=") ? read_type(r, 0)
                                                          : NULL;
    made->read = apply(r, a, layout, NULL, line);
    made->is_written = a->is_written;
    made->lacks_derive = a->has_derive && !a->is_derived;
    r->scope->file->derives |= a->is_derived;
}

/* const SIZE: usize = 32; */
static void read_constant(struct tc_layout_reader *r)
{
    const unsigned line = r->tokens.line;
    if (r->tokens.kind != TC_TOKEN_NAME || tc_tokens_is_in(&r->tokens, "fn unsafe async extern"))
        return;
    struct tc_layout_declaration *made = add_declaration(r, TC_LAYOUT_CONSTANT, take_name(r, "a name"), line);
    skip_to(r, "=;", true);
    if (made && take(r, "="))
        made->expression = skip_to(r, ";", false);
}

/* a::{b::C, D as E}; `path` is what stands before it. */
static void read_use(struct tc_layout_reader *r, struct tc_layout_path path, unsigned depth)
{
    (void)take(r, "::");
    struct tc_tokens last = tc_layout_take_path(&r->tokens, &path);
    if (depth < TC_LAYOUT_NESTED_MAX && take(r, "{")) {
        do {
            read_use(r, path, depth + 1);
            skip_to(r, ",", false);
        } while (take(r, ","));
        (void)take(r, "}");
        return;
    }
    if (take(r, "as"))
        last = r->tokens;
    if (last.kind != TC_TOKEN_NAME || tc_layout_is_at(r, "*"))
        return;
    const char *name = tc_build_text(&r->schema->build, "%.*s", (int)last.text.len, (const char *)last.text.data);
    struct tc_layout_declaration *made = add_declaration(r, TC_LAYOUT_USE, name, last.line);
    if (made)
        made->path = path;
}

/* ---- items ---- */

static void read_items(struct tc_layout_reader *r, unsigned depth);

/* To behind the next `;` or `{ … }`. */
static void skip_item(struct tc_layout_reader *r)
{
    skip_to(r, ";{", false);
    const bool is_block = take(r, "{");
    if (is_block)
        skip_to(r, "", false);
    if (is_block || !tc_layout_is_at(r, "}"))
        tc_tokens_next(&r->tokens);
}

/* The items of a module or an impl, at its `{`. */
static void read_block(struct tc_layout_reader *r, struct tc_slice name, bool is_impl, unsigned depth)
{
    struct tc_layout_scope *outer = r->scope, *scope = allocate(r, sizeof *scope);
    if (!scope || depth == TC_LAYOUT_NESTED_MAX || !take(r, "{")) {
        skip_item(r);
        return;
    }
    const char *text = tc_build_text(&r->schema->build, "%.*s", (int)name.len, name.len ? (const char *)name.data : "");
    *scope =
        (struct tc_layout_scope){.name = text ? text : "", .outer = outer, .file = outer->file, .is_impl = is_impl};
    r->scope = scope;
    read_items(r, depth + 1);
    r->scope = outer;
    (void)take(r, "}");
}

/* Keeps the constants of an impl, and notes a type that is encoded by code of its own. */
static void read_impl(struct tc_layout_reader *r, unsigned depth)
{
    struct tc_layout_path path = {.scope = r->scope};
    const unsigned line = r->tokens.line;
    (void)read_parameters(r);
    (void)take(r, "::");
    const struct tc_tokens trait = tc_layout_take_path(&r->tokens, &path);
    if (take(r, "<")) {
        skip_to(r, "", true);
        (void)take(r, ">");
    }
    if (take(r, "for")) {
        path = (struct tc_layout_path){.scope = r->scope};
        tc_layout_take_path(&r->tokens, &path);
        const char *why = tc_tokens_is_in(&trait, r->schema->encoding->writers)
                              ? tc_build_text(&r->schema->build, "it has its own impl %.*s", (int)trait.text.len,
                                              (const char *)trait.text.data)
                              : NULL;
        struct tc_layout_declaration *made = add_declaration(r, TC_LAYOUT_IMPL, why, line);
        if (made)
            made->path = path;
    }
    skip_to(r, "{;", true);
    read_block(r, path.name, true, depth);
}

/* Up to the end of the text, or of the block. */
static void read_items(struct tc_layout_reader *r, unsigned depth)
{
    while (r->rc == 0 && r->tokens.kind != TC_TOKEN_END && !(depth > 0 && tc_layout_is_at(r, "}"))) {
        struct tc_layout_attributes a = tc_layout_read_attributes(r);
        const bool is_read = !a.is_absent && !r->scope->is_impl;
        if (is_read && tc_tokens_is_in(&r->tokens, "struct enum type")) {
            read_declaration(r, &a);
        } else if (is_read && take(r, "mod")) {
            read_block(r, tc_tokens_take_path(&r->tokens).text, false, depth);
        } else if (is_read && take(r, "impl")) {
            read_impl(r, depth);
        } else if (depth > 0 || !take(r, "}")) {
            if (is_read && take(r, "use"))
                read_use(r, (struct tc_layout_path){.scope = r->scope}, 0);
            else if (!a.is_absent && take(r, "const"))
                read_constant(r);
            skip_item(r);
        }
    }
}

int tc_layout_read(struct tc_schema *schema, const struct tc_layout_input *input, struct tc_layout_scope *file,
                   struct tc_slice text, struct tc_error *err)
{
    struct tc_layout_reader r = {
        .tokens = tc_tokens_over(text), .schema = schema, .input = input, .scope = file, .err = err};
    read_items(&r, 0);
    return r.rc;
}
