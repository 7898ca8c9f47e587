/* The statements of a file: what stands outside of messages. */
#include "proto_parts.h"

#include <string.h>

/* "proto2", "proto3" or an edition decides how fields are encoded that do not say it themselves. */
static void parse_syntax(struct tc_proto_reader *r)
{
    static const struct {
        const char *name;
        struct tc_proto_features features;
    } rows[] = {{"proto2", {0}},
                {"proto3", {.is_implicit = true, .is_packed = true}},
                {"2023", {.is_packed = true}},
                {"2024", {.is_packed = true}}};
    struct tc_proto_words *words = &r->words;
    tc_proto_next(words);
    tc_proto_take(words, "=", "'='");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const size_t len = strlen(rows[i].name);
        if (words->now.word != TC_PROTO_STRING || words->now.text.len != len + 2 ||
            memcmp(words->now.text.data + 1, rows[i].name, len) != 0)
            continue;
        r->features = rows[i].features;
        tc_proto_next(words);
        tc_proto_take(words, ";", "';'");
        return;
    }
    tc_proto_expected(words, "\"proto2\", \"proto3\", \"2023\" or \"2024\"");
}

static void parse_import(struct tc_proto_reader *r)
{
    struct tc_proto_words *words = &r->words;
    tc_proto_next(words);
    const bool is_option = tc_proto_take_if(words, "option"); /* editions: for names of options only */
    if (!tc_proto_take_if(words, "public"))
        (void)tc_proto_take_if(words, "weak");
    if (words->now.word != TC_PROTO_STRING) {
        tc_proto_expected(words, "the path of a file in quotes");
        return;
    }
    const struct tc_slice path = tc_proto_unquote(words->now.text, &r->scratch);
    if (!path.data)
        tc_proto_fail(words, TC_ELIMIT, "the schema takes too much memory");
    else if (path.len == 0 || strlen((const char *)path.data) != path.len)
        tc_proto_expected(words, "the path of a file in quotes");
    else if (!is_option)
        tc_proto_want(r, (const char *)path.data, true);
    tc_proto_next(words);
    tc_proto_take(words, ";", "';' after an import");
}

/* ---- services ---- */

/* "(stream TYPE)" */
static const char *take_type(struct tc_proto_reader *r, bool *streams, const char *what)
{
    tc_proto_take(&r->words, "(", what);
    *streams = !tc_proto_is_before(&r->words, ")") && tc_proto_take_if(&r->words, "stream");
    const char *type = tc_proto_take_path(r, "the type of a message");
    tc_proto_take(&r->words, ")", "')' after the type of a message");
    return type;
}

static void parse_method(struct tc_proto_reader *r, const char *service)
{
    struct tc_proto_words *words = &r->words;
    struct tc_proto_call *call = tc_proto_alloc(r, sizeof *call);
    if (!call)
        return;
    tc_proto_next(words);
    const char *name = tc_proto_take_name(r, "", "the name of a method");
    call->scope = service;
    call->request = take_type(r, &call->method.request_streams, "'(' after the name of a method");
    tc_proto_take(words, "returns", "'returns'");
    call->reply = take_type(r, &call->method.reply_streams, "'(' after 'returns'");
    if (!tc_proto_is(words, "{") && !tc_proto_is(words, ";"))
        tc_proto_expected(words, "';' or '{' after a method");
    tc_proto_skip(words);
    call->method.name = tc_build_text(&r->schema->build, "%s.%s", service, name);
    call->method.path = tc_build_text(&r->schema->build, "/%s/%s", service, name);
    *r->last_call = call;
    r->last_call = &call->next;
    r->call_count++;
}

static void parse_service(struct tc_proto_reader *r)
{
    struct tc_proto_words *words = &r->words;
    tc_proto_next(words);
    const char *name = tc_proto_take_name(r, r->package, "the name of a service");
    tc_proto_take(words, "{", "'{' after the name of a service");
    while (words->rc == 0 && !tc_proto_take_if(words, "}")) {
        if (tc_proto_is(words, "rpc"))
            parse_method(r, name);
        else if (tc_proto_is(words, "option") || tc_proto_is(words, ";"))
            tc_proto_skip(words);
        else
            tc_proto_expected(words, "'rpc', 'option' or '}'");
    }
}

/* ---- files ---- */

static void parse_package(struct tc_proto_reader *r)
{
    tc_proto_next(&r->words);
    r->package = tc_proto_take_path(r, "the name of a package");
    tc_proto_take(&r->words, ";", "';' after the name of a package");
}

static void parse_statement(struct tc_proto_reader *r)
{
    struct tc_proto_words *words = &r->words;
    tc_proto_skip_visibility(words);
    if (tc_proto_is(words, "message"))
        tc_proto_parse_message(r, r->package);
    else if (tc_proto_is(words, "enum"))
        tc_proto_parse_enum(r, r->package);
    else if (tc_proto_is(words, "service"))
        parse_service(r);
    else if (tc_proto_is(words, "import"))
        parse_import(r);
    else if (tc_proto_is(words, "package"))
        parse_package(r);
    else if (tc_proto_is(words, "syntax") || tc_proto_is(words, "edition"))
        parse_syntax(r);
    else if (tc_proto_is(words, "option"))
        tc_proto_parse_option(words, &r->features);
    else if (tc_proto_is(words, "extend") || tc_proto_is(words, ";"))
        tc_proto_skip(words);
    else
        tc_proto_expected(words, "'message', 'enum', 'service', 'import', 'package' or 'option'");
}

int tc_proto_parse(struct tc_proto_reader *r, const struct tc_proto_file *file)
{
    r->file = file;
    r->package = "";
    r->features = (struct tc_proto_features){0}; /* without a syntax, a file is proto2 */
    tc_proto_begin(&r->words, file->path, file->text, r->err);
    while (r->words.rc == 0 && r->words.now.word != TC_PROTO_END)
        parse_statement(r);
    return r->words.rc;
}
