/* Finds what a name stands for, and computes constants. The crate around the source is not known, so a name that no
 * module in reach declares is looked for in all others. */
#include "layout_parts.h"
#include "proxy/base/bytes.h"

#include <stdlib.h>
#include <string.h>

#define NESTED_MAX 64 /* of an expression, with the constants that it names */

static bool is_in(struct tc_slice text, const char *words)
{
    return tc_tokens_is_in(&(struct tc_tokens){.kind = TC_TOKEN_NAME, .text = text}, words);
}

const char *tc_layout_doubt(struct tc_schema *s, const struct tc_layout_scope *scope, const char *type,
                            const char *part, unsigned line, const char *why)
{
    const char *text = tc_build_text(&s->build, "%s%s%s (%s, line %u: %s)", type ? type : "", part ? "." : "",
                                     part ? part : "", scope->file->source, line, why);
    return text ? text : "";
}

struct tc_tokens tc_layout_take_path(struct tc_tokens *t, struct tc_layout_path *path)
{
    struct tc_tokens last = {0};
    while (t->kind == TC_TOKEN_NAME) {
        last = *t;
        tc_tokens_next(t);
        if (tc_tokens_is(&last, "crate")) {
            path->scope = path->scope->file;
        } else if (tc_tokens_is(&last, "super")) {
            path->scope = path->scope->outer ? path->scope->outer : path->scope;
        } else if (!tc_tokens_is(&last, "self")) {
            path->first = path->first.len > 0 ? path->first : path->name;
            path->module = path->name;
            path->name = last.text;
        }
        if (!tc_tokens_take(t, "::"))
            break;
    }
    return last;
}

/* ---- declarations ---- */

static int compare_declarations(const void *a, const void *b)
{
    const struct tc_layout_declaration *x = *(struct tc_layout_declaration *const *)a;
    const struct tc_layout_declaration *y = *(struct tc_layout_declaration *const *)b;
    const int order = strcmp(x->name, y->name);
    return order ? order : x->order < y->order ? -1 : x->order > y->order;
}

/* The place of the first declaration with this name, or behind it. */
static size_t find_first(const struct tc_schema *s, struct tc_slice name)
{
    size_t from = 0, to = s->declaration_count;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (strncmp(s->by_name[middle]->name, (const char *)name.data, name.len) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

/* How well a declaration of the right name fits the path; 0: not at all. */
static unsigned rate(const struct tc_layout_declaration *d, const struct tc_layout_path *path)
{
    const struct tc_layout_scope *at = path->scope;
    const bool is_qualified = path->module.len > 0, is_near = at && at->file == d->scope->file;
    if (d->scope->is_builtin)
        return !is_qualified || is_in(path->module, "net ops result time");
    if (is_in(path->first, "alloc core std"))
        return 0;
    if (d->scope->overrides && d->item != TC_LAYOUT_USE)
        return 1000;
    if (is_qualified && d->item != TC_LAYOUT_USE && tc_slice_is(path->module, d->scope->name))
        return 900 + is_near;
    if (tc_slice_is(path->module, "Self"))
        return at && is_near && strcmp(at->name, d->scope->name) == 0 ? 900 : 0;
    for (unsigned rating = 800; !is_qualified && at; at = at->outer, rating -= 2)
        if (at == d->scope && !at->is_impl)
            return rating - (d->item == TC_LAYOUT_USE);
    if (d->scope->is_impl || d->item == TC_LAYOUT_USE)
        return 0;
    return 100 + 2 * is_near + !d->scope->outer;
}

static struct tc_layout_found find_best(const struct tc_schema *s, const struct tc_layout_path *path,
                                        enum tc_layout_item item, bool follows_use)
{
    struct tc_layout_found found = {.path = *path};
    unsigned best = 0;
    for (size_t i = path->name.len > 0 ? find_first(s, path->name) : s->declaration_count;
         i < s->declaration_count && tc_slice_is(path->name, s->by_name[i]->name); i++) {
        struct tc_layout_declaration *d = s->by_name[i];
        const unsigned rating = d->item == item || (follows_use && d->item == TC_LAYOUT_USE) ? rate(d, path) : 0;
        if (rating > best)
            found = (struct tc_layout_found){.declaration = d, .path = *path};
        else if (rating == best && best > 0 && !found.rival)
            found.rival = d;
        best = rating > best ? rating : best;
    }
    return found;
}

struct tc_layout_found tc_layout_find(const struct tc_schema *s, const struct tc_layout_path *path,
                                      enum tc_layout_item item)
{
    const struct tc_layout_found found = find_best(s, path, item, true);
    const bool is_use = found.declaration && found.declaration->item == TC_LAYOUT_USE;
    return is_use ? find_best(s, &found.declaration->path, item, false) : found;
}

/* A type is not read by its fields if code of its own encodes it. */
static void mark_own_code(struct tc_schema *s)
{
    for (const struct tc_layout_declaration *impl = s->declarations; impl; impl = impl->next) {
        struct tc_layout_declaration *d =
            impl->item == TC_LAYOUT_IMPL ? tc_layout_find(s, &impl->path, TC_LAYOUT_TYPE).declaration : NULL;
        if (d && !d->is_written && (!d->scope->overrides || d->scope == impl->scope))
            d->doubt = tc_layout_doubt(s, impl->scope, d->name, NULL, impl->line, impl->name);
    }
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        if (d->lacks_derive && d->scope->file->derives && !d->doubt)
            d->doubt = tc_layout_doubt(s, d->scope, d->name, NULL, d->line, "it does not derive the encoding");
}

void tc_layout_sort(struct tc_schema *s)
{
    size_t count = 0;
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        d->order = count++;
    s->by_name = tc_build_alloc(&s->build, count * sizeof(struct tc_layout_declaration *));
    if (!s->by_name)
        return; /* tc_build_finish tells */
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        s->by_name[s->declaration_count++] = d;
    qsort((void *)s->by_name, count, sizeof(struct tc_layout_declaration *), compare_declarations);
    mark_own_code(s);
}

/* ---- parameters ---- */

const struct tc_layout_argument *tc_layout_argument(const struct tc_layout_instance *in, struct tc_slice name)
{
    const struct tc_layout_part *parameter = in ? in->declaration->parameters : NULL;
    for (size_t i = 0; parameter; parameter = parameter->next, i++)
        if (tc_slice_is(name, parameter->name))
            return &in->arguments[i];
    return NULL;
}

/* ---- constants: whole numbers that are not negative ---- */

struct computer {
    const struct tc_schema *schema;
    const struct tc_layout_scope *scope;
    const struct tc_layout_instance *in;
    struct tc_tokens tokens;
};

static bool compute_from(struct computer *c, unsigned level, unsigned depth, uint64_t *out);

static bool compute_all(struct computer *c, unsigned depth, uint64_t *out)
{
    return compute_from(c, 0, depth, out) && c->tokens.kind == TC_TOKEN_END;
}

/* size_of::<u64>(), behind the path. */
static bool compute_size(struct tc_tokens *t, uint64_t *out)
{
    static const char *const names[] = {"u8 i8 bool", "u16 i16", "u32 i32 f32", "u64 i64 f64 usize isize", "u128 i128"};
    *out = 0;
    if (!tc_tokens_take(t, "<"))
        return false;
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
        *out |= (uint64_t)tc_tokens_is_in(t, names[i]) << i;
    tc_tokens_next(t);
    return *out > 0 && tc_tokens_take(t, ">") && tc_tokens_take(t, "(") && tc_tokens_take(t, ")");
}

static bool compute_name(struct computer *c, unsigned depth, uint64_t *out)
{
    struct tc_layout_path path = {.scope = c->scope};
    tc_layout_take_path(&c->tokens, &path);
    const struct tc_layout_argument *argument = tc_layout_argument(c->in, path.first.len > 0 ? path.first : path.name);
    if (tc_slice_is(path.name, "size_of"))
        return compute_size(&c->tokens, out);
    if (argument) {
        *out = argument->number;
        return argument->has_number && path.first.len == 0;
    }
    if (c->in && tc_slice_is(path.module, "Self"))
        path.module = tc_slice_of(c->in->declaration->name);
    const struct tc_layout_found found = tc_layout_find(c->schema, &path, TC_LAYOUT_CONSTANT);
    struct tc_layout_declaration *d = found.declaration;
    /* Type::NAME of a type that is not declared here is not the NAME of a module. */
    if (!d || found.rival || (!d->scope->is_impl && path.module.len > 0 && path.module.data[0] <= 'Z'))
        return false;
    if (!d->is_open) { /* it stays so: each constant is computed once */
        d->is_open = true;
        struct computer inner = {c->schema, d->scope, NULL, tc_tokens_over(d->expression)};
        d->has_number = compute_all(&inner, depth + 1, &d->number);
    }
    *out = d->number;
    return d->has_number;
}

static bool compute_operand(struct computer *c, unsigned depth, uint64_t *out)
{
    struct tc_tokens *t = &c->tokens;
    uint32_t number = 0;
    bool is_known;
    if (tc_tokens_take(t, "(") || tc_tokens_take(t, "{")) {
        is_known = compute_from(c, 0, depth + 1, out) && (tc_tokens_take(t, ")") || tc_tokens_take(t, "}"));
    } else if (t->kind == TC_TOKEN_NAME) {
        is_known = compute_name(c, depth, out);
    } else {
        const bool is_byte = t->kind == TC_TOKEN_LITERAL && t->text.len == 4 && memcmp(t->text.data, "b'", 2) == 0;
        is_known = is_byte || tc_tokens_number(t, &number);
        *out = is_byte ? t->text.data[2] : number;
        tc_tokens_next(t);
    }
    while (is_known && tc_tokens_take(t, "as")) {
        *out &= tc_tokens_is(t, "u8") ? UINT8_MAX : tc_tokens_is(t, "u16") ? UINT16_MAX : UINT64_MAX;
        is_known = tc_tokens_is_in(t, "u8 u16 u32 u64 usize i32 i64 isize");
        tc_tokens_next(t);
    }
    return is_known;
}

/* Both have at most 32 bits. False: so has not the result. */
static bool operate(uint8_t sign, uint64_t *left, uint64_t right)
{
    if (((sign == '/' || sign == '%') && right == 0) || ((sign == '<' || sign == '>') && right > 31))
        return false;
    *left = sign == '|'   ? *left | right
            : sign == '^' ? *left ^ right
            : sign == '&' ? *left & right
            : sign == '<' ? *left << right
            : sign == '>' ? *left >> right
            : sign == '+' ? *left + right
            : sign == '-' ? *left - right
            : sign == '*' ? *left * right
            : sign == '/' ? *left / right
                          : *left % right;
    return *left <= UINT32_MAX;
}

/* Operands with the operators of this level, and of those that bind tighter, between them. */
static bool compute_from(struct computer *c, unsigned level, unsigned depth, uint64_t *out)
{
    static const char *const levels[] = {"|", "^", "&", "< >", "+ -", "* / %"};
    if (level == sizeof levels / sizeof *levels)
        return depth < NESTED_MAX && compute_operand(c, depth, out);
    bool is_known = compute_from(c, level + 1, depth, out);
    while (is_known && tc_tokens_is_in(&c->tokens, levels[level])) {
        const char sign[2] = {(char)c->tokens.text.data[0], 0};
        uint64_t right = 0;
        tc_tokens_next(&c->tokens);
        is_known = (!strchr("<>", sign[0]) || tc_tokens_take(&c->tokens, sign)) &&
                   compute_from(c, level + 1, depth, &right) && operate((uint8_t)sign[0], out, right);
    }
    return is_known;
}

bool tc_layout_compute(const struct tc_schema *s, const struct tc_layout_scope *scope,
                       const struct tc_layout_instance *in, struct tc_slice expression, uint32_t *out)
{
    struct computer c = {s, scope, in, tc_tokens_over(expression)};
    uint64_t number = 0;
    const bool is_known = compute_all(&c, 0, &number);
    *out = (uint32_t)number;
    return is_known;
}
