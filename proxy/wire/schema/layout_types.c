/* Makes messages of what was declared: looks names up, makes a type for each use of one with parameters, and puts a
 * message in between where a field of protobuf could not hold a value. */
#include "layout_parts.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define NESTED_MAX    128 /* types and names in each other, without a struct between them */
#define INSTANCES_MAX 256 /* of one type with parameters */
#define TEXT_SIZE     256 /* bytes of its name with the arguments */

/* Where a type is used. */
struct use {
    struct tc_schema *s;
    const struct tc_layout_instance *in;
    const char *name; /* of a new message type; NULL: there was no memory */
    unsigned depth;
};

static struct tc_layout *settle(struct use u, struct tc_layout *read);

/* ---- layouts ---- */

/* The result is never NULL, so that callers need no check: if there is no memory, tc_build_finish tells. */
static struct tc_layout *make(struct tc_schema *s, struct tc_layout layout)
{
    struct tc_layout *made = tc_build_alloc(&s->build, sizeof *made);
    s->is_full |= !made;
    if (!made)
        return &s->none;
    *made = layout;
    made->is_settled = true;
    return made;
}

static struct tc_layout *make_missing(struct tc_schema *s, const char *name)
{
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = name ? name : ""});
}

static struct tc_layout *make_unknown(struct tc_schema *s, const struct tc_layout_path *path)
{
    return make_missing(s, tc_build_text(&s->build, "%.*s%s%.*s", (int)path->module.len,
                                         path->module.len > 0 ? (const char *)path->module.data : "",
                                         path->module.len > 0 ? "::" : "", (int)path->name.len,
                                         path->name.len > 0 ? (const char *)path->name.data : "?"));
}

/* A struct or choice with a message type. Its fields are read later, by fill_message, so types can contain each other.
 */
static struct tc_layout *make_message(struct use u, struct tc_layout layout)
{
    layout.descriptor = tc_build_message(&u.s->build, u.name);
    layout.in = u.in;
    layout.index = u.s->message_count;
    struct tc_layout *made = make(u.s, layout);
    if (made == &u.s->none || !layout.descriptor)
        return &u.s->none;
    u.s->message_count++;
    *u.s->last_message = made;
    u.s->last_message = &made->next;
    return made;
}

/* A struct of the field "value", with "key" in front if there is one. */
static struct tc_layout *wrap(struct use u, struct tc_layout *key, struct tc_layout *value)
{
    struct tc_layout_part *parts = tc_build_alloc(&u.s->build, 2 * sizeof *parts);
    if (!parts)
        return &u.s->none;
    parts[0] = (struct tc_layout_part){.name = "key", .layout = key, .next = &parts[1]};
    parts[1] = (struct tc_layout_part){.name = "value", .layout = value};
    return make_message(u, (struct tc_layout){.kind = TC_LAYOUT_STRUCT,
                                              .form = key ? TC_FORM_USUAL : TC_FORM_BARE,
                                              .part_count = key ? 2 : 1,
                                              .parts = key ? parts : parts + 1});
}

/* What can be an element, or the field of a variant. */
static struct tc_layout *settle_single(struct use u, struct tc_layout *read)
{
    struct tc_layout *made = settle(u, read);
    const bool is_single =
        made->kind != TC_LAYOUT_LIST && made->kind != TC_LAYOUT_OPTION && made->kind != TC_LAYOUT_UNIT;
    return is_single ? made : wrap(u, NULL, made);
}

static struct tc_layout *make_list(struct use u, const struct tc_layout *read)
{
    struct tc_layout list = {.kind = TC_LAYOUT_LIST, .is_fixed = read->is_fixed};
    if (read->is_fixed && !tc_layout_compute(u.s, read->path.scope, u.in, read->length, &list.count))
        return make_missing(u.s, tc_build_text(&u.s->build, "%.*s (the length of an array in %s)",
                                               read->length.len < 64 ? (int)read->length.len : 64,
                                               (const char *)read->length.data, u.name));
    list.inner = settle_single(u, read->inner);
    if (list.inner->kind == TC_LAYOUT_INTEGER && list.inner->number == 1 && !list.inner->is_signed)
        list.kind = TC_LAYOUT_BYTES;
    return make(u.s, list);
}

static struct tc_layout *make_integer(struct tc_schema *s, uint8_t size, bool is_signed)
{
    const struct tc_layout_encoding *encoding = s->encoding;
    size = size ? size : encoding->size;
    const bool is_varint = encoding->varint && size > 1;
    if (size > 8 && is_varint && is_signed)
        return make_missing(s, "i128");
    if (size > 8)
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_BYTES,
                                          .number = is_varint ? TC_LAYOUT_VARINT : TC_LAYOUT_NONE,
                                          .is_fixed = true,
                                          .count = size});
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER,
                                      .size = size,
                                      .number = is_varint ? TC_LAYOUT_VARINT : size,
                                      .is_signed = is_signed});
}

static struct tc_layout *make_compact(struct tc_schema *s, struct tc_layout *of)
{
    if (of->kind == TC_LAYOUT_BYTES && of->is_fixed && of->count == 16) /* a u128, which mostly is a small number */
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER, .size = 8, .number = TC_LAYOUT_COMPACT});
    if (of->kind != TC_LAYOUT_INTEGER || of->is_signed)
        return of->kind == TC_LAYOUT_MISSING ? of : make_missing(s, "Compact (of a type that is no unsigned number)");
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER, .size = of->size, .number = TC_LAYOUT_COMPACT});
}

/* As serde_bytes writes it: an array gets a length, too. */
static struct tc_layout *make_sized(struct tc_schema *s, struct tc_layout *of)
{
    if (of->kind == TC_LAYOUT_OPTION)
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_OPTION, .inner = make_sized(s, of->inner)});
    if (of->kind != TC_LAYOUT_BYTES)
        return of->kind == TC_LAYOUT_MISSING ? of : make_missing(s, "serde_bytes (of a type that is no bytes)");
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_BYTES});
}

/* ---- types of the language and of common crates ---- */

enum known_kind { INTEGER, SIGNED, FLOAT, PLAIN, SAME, LIST, ARRAY_LIST, OPTION, MAP, COMPACT };

static const struct known {
    const char *names;
    enum known_kind kind;
    uint8_t value; /* bytes; the kind of a plain one */
} known_types[] = {
    {"u8 NonZeroU8 AtomicU8", INTEGER, 1},
    {"u16 NonZeroU16 AtomicU16", INTEGER, 2},
    {"u32 NonZeroU32 AtomicU32", INTEGER, 4},
    {"u64 NonZeroU64 AtomicU64", INTEGER, 8},
    {"u128 NonZeroU128", INTEGER, 16},
    {"usize NonZeroUsize AtomicUsize", INTEGER, 0},
    {"i8 NonZeroI8 AtomicI8", SIGNED, 1},
    {"i16 NonZeroI16 AtomicI16", SIGNED, 2},
    {"i32 NonZeroI32 AtomicI32", SIGNED, 4},
    {"i64 NonZeroI64 AtomicI64", SIGNED, 8},
    {"i128 NonZeroI128", SIGNED, 16},
    {"isize NonZeroIsize AtomicIsize", SIGNED, 0},
    {"f32", FLOAT, 4},
    {"f64", FLOAT, 8},
    {"bool AtomicBool", PLAIN, TC_LAYOUT_BOOL},
    {"String str PathBuf", PLAIN, TC_LAYOUT_STRING},
    {"Bytes BytesMut ByteBuf ByteArray", PLAIN, TC_LAYOUT_BYTES},
    {"PhantomData", PLAIN, TC_LAYOUT_UNIT},
    {"Box Arc Rc Cow Cell RefCell Mutex RwLock NonZero Wrapping Saturating Reverse", SAME, 0},
    {"Vec VecDeque LinkedList BinaryHeap HashSet BTreeSet IndexSet BoundedVec WeakBoundedVec BoundedBTreeSet", LIST, 0},
    {"SmallVec", ARRAY_LIST, 0},
    {"Option", OPTION, 0},
    {"HashMap BTreeMap IndexMap BoundedBTreeMap", MAP, 0},
    {"Compact", COMPACT, 0},
};

/* NULL: it lacks its arguments. */
static struct tc_layout *settle_known(struct use u, const struct known *known, const struct tc_layout_part *arguments)
{
    struct tc_layout *first = arguments ? arguments->layout : NULL;
    if (u.s->encoding->is_rlp && (known->kind == SIGNED || known->kind == FLOAT))
        return make_missing(u.s, "of number (RLP has only unsigned integers)");
    if (known->kind == INTEGER || known->kind == SIGNED)
        return make_integer(u.s, known->value, known->kind == SIGNED);
    if (known->kind == FLOAT)
        return make(u.s, (struct tc_layout){.kind = TC_LAYOUT_FLOAT, .size = known->value});
    if (known->kind == PLAIN)
        return make(u.s, (struct tc_layout){.kind = known->value});
    if (!first)
        return NULL;
    switch (known->kind) {
    case SAME:
        return settle(u, first);
    case COMPACT:
        return make_compact(u.s, settle(u, first));
    case MAP:
        return arguments->next ? make_list(u, &(struct tc_layout){.inner = wrap(u, first, arguments->next->layout)})
                               : NULL;
    case ARRAY_LIST:
        return first->kind == TC_LAYOUT_LIST ? make_list(u, &(struct tc_layout){.inner = first->inner}) : NULL;
    case LIST:
        return make_list(u, &(struct tc_layout){.inner = first});
    default:
        return make(u.s, (struct tc_layout){.kind = TC_LAYOUT_OPTION, .inner = settle_single(u, first)});
    }
}

/* Prefixed<N, T>. NULL: its arguments do not fit. */
static struct tc_layout *make_prefixed(struct use u, const struct tc_layout *read)
{
    struct tc_layout prefix = {.kind = TC_LAYOUT_BYTES, .form = TC_FORM_BARE, .is_fixed = true};
    if (!read->parts->next || !tc_layout_compute(u.s, read->path.scope, u.in, read->parts->expression, &prefix.count))
        return NULL;
    struct tc_layout *made = wrap(u, make(u.s, prefix), read->parts->next->layout);
    if (made->descriptor) {
        made->form = TC_FORM_PREFIXED;
        made->parts->name = "prefix";
    }
    return made;
}

/* The types that only RLP has. NULL: the name is none of them, or lacks its arguments. */
static struct tc_layout *settle_rlp(struct use u, const struct tc_tokens *name, const struct tc_layout *read)
{
    static const struct {
        const char *names;
        enum tc_layout_kind kind;
        enum tc_layout_form form;
    } types[] = {
        {"Uint U256 u128", TC_LAYOUT_BYTES, TC_FORM_BIG},
        {"Raw", TC_LAYOUT_BYTES, TC_FORM_RAW},
        {"Rest", TC_LAYOUT_BYTES, TC_FORM_REST},
        {"OrEmpty", TC_LAYOUT_OPTION, TC_FORM_OR_EMPTY},
        {"OrEmptyList", TC_LAYOUT_OPTION, TC_FORM_OR_EMPTY_LIST},
        {"Encoded", TC_LAYOUT_ENCODED, TC_FORM_USUAL},
    };
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        const bool has_inner = types[i].kind != TC_LAYOUT_BYTES;
        if (tc_tokens_is_in(name, types[i].names) && (!has_inner || read->parts))
            return make(u.s, (struct tc_layout){.kind = types[i].kind,
                                                .form = types[i].form,
                                                .inner = has_inner ? settle_single(u, read->parts->layout) : NULL});
    }
    const struct tc_layout *number = tc_tokens_is(name, "Fixed") && read->parts ? settle(u, read->parts->layout) : NULL;
    if (number && number->kind == TC_LAYOUT_INTEGER)
        return make(u.s, (struct tc_layout){
                             .kind = TC_LAYOUT_INTEGER, .size = number->size, .is_fixed = true, .count = number->size});
    return tc_tokens_is(name, "Prefixed") && read->parts ? make_prefixed(u, read) : NULL;
}

/* ---- enums ---- */

/* Replaces the variants by copies of those that are written, with their tags, or why these are not known. */
static void number_variants(struct use u, struct tc_layout *choice)
{
    const struct tc_layout_declaration *d = u.in->declaration;
    const bool counts_places = u.s->encoding->counts_places;
    const struct tc_layout_part *read = choice->parts;
    struct tc_layout_part **last = &choice->parts;
    const char *doubt = NULL; /* why the count is not known from here on */
    uint32_t count = 0;
    choice->parts = NULL;
    choice->part_count = 0;
    for (; read && !u.s->is_full; read = read->next) {
        const bool is_given = choice->is_by_value && read->expression.len > 0;
        uint32_t tag = count;
        if (read->is_skipped && counts_places)
            continue;
        const char *own =
            is_given && !tc_layout_compute(u.s, d->scope, u.in, read->expression, &tag)
                ? tc_layout_doubt(u.s, d->scope, d->name, read->name, read->line, "its number is not known")
                : NULL;
        doubt = is_given && !counts_places ? own : doubt;
        if (read->condition && read->next && !doubt)
            doubt = tc_layout_doubt(u.s, d->scope, d->name, read->name, read->line, read->condition);
        own = is_given ? own : doubt;
        count = (counts_places ? count : tag) + 1;
        struct tc_layout_part *part = read->is_skipped ? NULL : tc_build_alloc(&u.s->build, sizeof *part);
        if (!part)
            continue;
        *part = (struct tc_layout_part){
            .name = read->name, .layout = read->layout, .line = read->line, .tag = tag, .condition = own};
        choice->name = choice->name ? choice->name : own;
        *last = part;
        last = &part->next;
        choice->part_count++;
    }
}

/* An enum without data is one for protobuf too. */
static struct tc_layout *make_enum(struct use u, struct tc_layout choice)
{
    number_variants(u, &choice);
    bool has_data = choice.part_count == 0;
    for (const struct tc_layout_part *part = choice.parts; part; part = part->next)
        has_data |= part->layout->kind != TC_LAYOUT_UNIT || part->tag > INT32_MAX;
    if (has_data)
        return make_message(u, choice);
    ProtobufCEnumDescriptor *values = tc_build_enum(&u.s->build, u.name);
    for (const struct tc_layout_part *part = choice.parts; part; part = part->next)
        if (!part->condition)
            (void)tc_build_value(&u.s->build, values, part->name, (int32_t)part->tag);
    return make(u.s, (struct tc_layout){.kind = TC_LAYOUT_ENUM,
                                        .number = choice.number,
                                        .values = values,
                                        .name = choice.name,
                                        .missing = choice.name});
}

/* ---- declared types ---- */

/* Appends an argument without its spaces, and with the arguments of `in` in place of its parameters. */
static void add_text(char text[static TEXT_SIZE], const struct tc_layout_instance *in, struct tc_slice written)
{
    for (struct tc_tokens t = tc_tokens_over(written); t.kind != TC_TOKEN_END; tc_tokens_next(&t)) {
        const struct tc_layout_argument *argument = tc_layout_argument(in, t.text);
        const size_t used = strlen(text);
        if (argument && argument->text)
            snprintf(text + used, TEXT_SIZE - used, "%s", argument->text);
        else
            snprintf(text + used, TEXT_SIZE - used, "%.*s", (int)t.text.len, (const char *)t.text.data);
    }
}

/* Reads the arguments of a use, and the defaults of those that it leaves out. False: some are lacking. */
static bool set_arguments(struct use u, struct tc_layout_instance *made, const struct tc_layout *named,
                          char name[static TEXT_SIZE])
{
    const struct tc_layout_declaration *d = made->declaration;
    const struct tc_layout_part *given = named ? named->parts : NULL;
    struct tc_layout_argument *argument = made->arguments;
    for (const struct tc_layout_part *parameter = d->parameters; parameter; parameter = parameter->next, argument++) {
        const struct tc_layout_part *from = given ? given : parameter;
        char text[TEXT_SIZE] = "";
        if (!from->layout)
            return false;
        u.in = given ? u.in : made;
        add_text(text, u.in, from->expression);
        u.name = tc_build_text(&u.s->build, "%s", text);
        if (parameter->is_constant)
            argument->has_number =
                tc_layout_compute(u.s, given ? named->path.scope : d->scope, u.in, from->expression, &argument->number);
        else
            argument->layout = settle(u, from->layout);
        argument->text = u.name;
        const size_t used = strlen(name);
        snprintf(name + used, TEXT_SIZE - used, "%s%s%s", parameter == d->parameters ? "<" : ",", text,
                 parameter->next ? "" : ">");
        given = given ? given->next : NULL;
    }
    return !given && strlen(name) + 1 < TEXT_SIZE;
}

/* Whether two arguments that are written alike are the same type: modules may have types of one name. */
static bool is_same(const struct tc_layout *a, const struct tc_layout *b)
{
    if (!a || !b || a == b)
        return a == b;
    const bool is_declared = a->descriptor && a->in && a->in->layout == a;
    return a->kind == b->kind && a->form == b->form && a->size == b->size && a->number == b->number &&
           a->is_signed == b->is_signed && a->is_fixed == b->is_fixed && a->count == b->count &&
           a->values == b->values && !is_declared && is_same(a->inner, b->inner);
}

static struct tc_layout_instance *find_instance(const struct tc_layout_instance *wanted)
{
    const struct tc_layout_declaration *d = wanted->declaration;
    for (struct tc_layout_instance *at = d->instances; at; at = at->next) {
        bool is_equal = strcmp(at->name, wanted->name) == 0;
        for (uint32_t i = 0; is_equal && i < d->parameter_count; i++)
            is_equal = at->arguments[i].number == wanted->arguments[i].number &&
                       is_same(at->arguments[i].layout, wanted->arguments[i].layout);
        if (is_equal)
            return at;
    }
    return NULL;
}

/* The type that a declaration makes with the arguments of `named` (NULL: none). It is made once for all its uses. */
static struct tc_layout *settle_declared(struct use u, struct tc_layout_declaration *d, const struct tc_layout *named)
{
    char name[TEXT_SIZE];
    if (d->doubt)
        return make_missing(u.s, d->doubt);
    struct tc_layout_instance *found = d->parameter_count == 0 ? d->instances : NULL;
    struct tc_layout_instance *made =
        found ? NULL : tc_build_alloc(&u.s->build, sizeof *made + d->parameter_count * sizeof *made->arguments);
    u.s->is_full |= !found && !made;
    if (made) {
        made->declaration = d;
        snprintf(name, sizeof name, "%s%s%s", d->scope->outer ? d->scope->name : "", d->scope->outer ? "::" : "",
                 d->name);
        if (d->parameter_count > 0 && !set_arguments(u, made, named, name))
            return make_missing(u.s, tc_build_text(&u.s->build, "%s (its arguments do not fit)", d->name));
        made->name = tc_build_text(&u.s->build, "%s", name);
        found = made->name ? find_instance(made) : NULL;
    }
    if (found) /* without a layout, it is an alias of itself */
        return found->layout ? found->layout : make_missing(u.s, d->name);
    if (!made || !made->name || d->instance_count == INSTANCES_MAX)
        return make_missing(u.s, tc_build_text(&u.s->build, "%s (used with more than 256 arguments)", d->name));
    made->next = d->instances;
    d->instances = made;
    d->instance_count++;
    made->layout = settle((struct use){u.s, made, made->name, u.depth}, d->read);
    return made->layout;
}

static struct tc_layout *settle_name(struct use u, const struct tc_layout *read)
{
    const struct tc_layout_path *path = &read->path;
    const struct tc_layout_argument *argument = tc_layout_argument(u.in, path->first.len ? path->first : path->name);
    const struct tc_tokens word = {.kind = TC_TOKEN_NAME, .text = path->first.len ? path->first : path->name};
    if (argument || tc_tokens_is(&word, "Self")) {
        struct tc_layout *meant = argument ? argument->layout : u.in ? u.in->layout : NULL;
        return meant && path->first.len == 0 ? meant : make_unknown(u.s, path); /* T::Hash is up to a trait */
    }
    const struct tc_layout_found found = tc_layout_find(u.s, path, TC_LAYOUT_TYPE);
    struct tc_layout_declaration *d = found.declaration;
    if (found.rival)
        return make_missing(
            u.s, tc_build_text(&u.s->build, "%s (declared in lines %u and %u)", d->name, d->line, found.rival->line));
    /* In struct Key { inner: dalek::Key }, the second Key is another one. */
    if (d && !(found.path.module.len > 0 && u.in && u.in->declaration == d))
        return settle_declared(u, d, read);
    const struct tc_tokens name = {.kind = TC_TOKEN_NAME, .text = found.path.name};
    struct tc_layout *made = u.s->encoding->is_rlp ? settle_rlp(u, &name, read) : NULL;
    for (size_t i = 0; !made && i < sizeof known_types / sizeof *known_types; i++)
        if (tc_tokens_is_in(&name, known_types[i].names))
            made = settle_known(u, &known_types[i], read->parts);
    return made ? made : make_unknown(u.s, &found.path);
}

/* The layout of a type as it was read. */
static struct tc_layout *settle(struct use u, struct tc_layout *read)
{
    if (!read || !u.name || u.s->is_full || ++u.depth > NESTED_MAX)
        return make_missing(u.s, u.name);
    if (read->is_settled)
        return read;
    struct tc_layout layout = *read;
    switch (read->kind) {
    case TC_LAYOUT_NAME:
        return settle_name(u, read);
    case TC_LAYOUT_LIST:
        return make_list(u, read);
    case TC_LAYOUT_AS_COMPACT:
        return make_compact(u.s, settle(u, read->inner));
    case TC_LAYOUT_AS_BYTES:
        return make_sized(u.s, settle(u, read->inner));
    case TC_LAYOUT_CHOICE:
        return make_enum(u, layout);
    case TC_LAYOUT_TUPLE:
        if (read->part_count == 1)
            return settle(u, read->parts->layout);
        layout.kind = read->part_count == 0 ? TC_LAYOUT_UNIT : TC_LAYOUT_STRUCT;
        break;
    default:
        layout.inner = read->inner ? settle(u, read->inner) : NULL;
    }
    return layout.kind == TC_LAYOUT_STRUCT ? make_message(u, layout) : make(u.s, layout);
}

/* ---- fields ---- */

/* The field for a value; without a name if there can be none. */
static struct tc_build_field describe(const struct tc_layout *layout)
{
    assert(layout);
    struct tc_build_field field = {.name = "", .type = PROTOBUF_C_TYPE_BOOL};
    const bool is_wide = layout->size == 8;
    switch (layout->kind) {
    case TC_LAYOUT_INTEGER:
        if (layout->is_signed)
            field.type = is_wide ? PROTOBUF_C_TYPE_INT64 : PROTOBUF_C_TYPE_INT32;
        else
            field.type = is_wide ? PROTOBUF_C_TYPE_UINT64 : PROTOBUF_C_TYPE_UINT32;
        break;
    case TC_LAYOUT_FLOAT: /* optional, since -0.0 would otherwise not be copied */
        field.type = is_wide ? PROTOBUF_C_TYPE_DOUBLE : PROTOBUF_C_TYPE_FLOAT;
        field.label = TC_BUILD_OPTIONAL;
        break;
    case TC_LAYOUT_STRING:
    case TC_LAYOUT_BYTES:
        field.is_text = layout->kind == TC_LAYOUT_STRING;
        field.type = PROTOBUF_C_TYPE_BYTES;
        break;
    case TC_LAYOUT_ENUM:
        field.type = PROTOBUF_C_TYPE_ENUM;
        field.descriptor = layout->values;
        break;
    case TC_LAYOUT_STRUCT:
    case TC_LAYOUT_CHOICE:
        field.type = PROTOBUF_C_TYPE_MESSAGE;
        field.descriptor = layout->descriptor;
        break;
    case TC_LAYOUT_LIST:
    case TC_LAYOUT_OPTION:
        field = describe(layout->inner);
        field.label = layout->kind == TC_LAYOUT_LIST ? TC_BUILD_REPEATED : TC_BUILD_OPTIONAL;
        field.is_packed = layout->kind == TC_LAYOUT_LIST;
        break;
    case TC_LAYOUT_ENCODED:
        return describe(layout->inner);
    case TC_LAYOUT_BOOL:
        break;
    default:
        field.name = NULL;
    }
    return field;
}

/* Reads the types of the fields, or variants, and gives the message a field for each that can have one. */
static void fill_message(struct tc_schema *s, struct tc_layout *layout)
{
    const ProtobufCMessageDescriptor *message = layout->descriptor;
    const bool is_choice = layout->kind == TC_LAYOUT_CHOICE;
    struct tc_layout_part *parts = tc_build_alloc(&s->build, layout->part_count * sizeof *parts);
    const struct tc_layout_part *read = layout->parts;
    uint32_t fields = 0;
    layout->parts = parts;
    for (uint32_t i = 0; parts && i < layout->part_count; i++, read = read->next) {
        struct tc_layout_part *part = &parts[i];
        const struct use u = {s, layout->in, tc_build_text(&s->build, "%s::%s", message->name, read->name), 0};
        const bool is_unit = read->layout && read->layout->kind == TC_LAYOUT_UNIT;
        *part = *read;
        part->layout = is_choice && !is_unit ? settle_single(u, read->layout) : settle(u, read->layout);
        if (part->condition)
            part->layout =
                make(s, (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = part->condition, .inner = part->layout});
        struct tc_build_field field = describe(part->layout);
        if (is_choice && part->layout->kind == TC_LAYOUT_UNIT)
            field = (struct tc_build_field){.name = "", .type = PROTOBUF_C_TYPE_BOOL};
        if (!field.name)
            continue;
        field.name = part->name;
        field.id = part->field = ++fields;
        field.oneof = is_choice;
        field.label = is_choice ? TC_BUILD_PLAIN : field.label;
        field.file = layout->in ? layout->in->declaration->scope->file->source : NULL;
        field.line = part->line;
        (void)tc_build_field(&s->build, (ProtobufCMessageDescriptor *)message, &field);
    }
}

/* ---- all types ---- */

/* Fills the messages from `*next` on, and those that they add. */
static void fill_messages(struct tc_schema *s, struct tc_layout ***next)
{
    for (; **next; *next = &(**next)->next)
        fill_message(s, **next);
}

/* A declared name as a whole message. That of a type with parameters stands for its only use. */
static void make_root(struct tc_schema *s, struct tc_layout_declaration *d)
{
    const struct use u = {s, NULL, d->name, 0};
    const struct tc_layout_path path = {.scope = d->scope, .name = {(const uint8_t *)d->name, strlen(d->name)}};
    if (d->parameter_count == 0)
        d->root = settle(u, &(struct tc_layout){.kind = TC_LAYOUT_NAME, .path = path});
    else if (d->instance_count == 1)
        d->root = d->instances->layout;
    if (d->root && !d->root->descriptor)
        d->root = wrap(u, NULL, d->root);
}

int tc_layout_make_types(struct tc_schema *s, struct tc_error *err)
{
    struct tc_layout **next = s->last_message = &s->messages;
    s->none = (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = "", .is_settled = true};
    tc_layout_sort(s);
    for (int is_generic = 0; is_generic <= 1; is_generic++) {
        for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
            if (d->item == TC_LAYOUT_TYPE && !d->scope->is_builtin && (d->parameter_count > 0) == is_generic)
                make_root(s, d);
        fill_messages(s, &next);
    }
    return tc_build_finish(&s->build, err);
}
