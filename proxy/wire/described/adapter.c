/* Requests to the adapter, and its answers. reference/manual/formats.md lists them.
 *
 * - With link = adapter { }, the receiver gets every message from the adapter's encoder, so that the stream stays
 *   valid after a drop. trace.pcap then holds the JSON, and can be read without the adapter.
 * - In virtual time, the adapter runs under the scheduler too.
 * - Only a cluster file can name an adapter, and `turncoat report` never starts it. */
#include "parts.h"
#include "proxy/base/characters.h"
#include "proxy/base/nodeset.h"
#include "proxy/wire/schema/json.h"

#include <inttypes.h>
#include <stdio.h>

#define SHOWN_MAX 80 /* bytes of a wrong answer in a message */

static void add(struct tc_adapter_request *request, struct tc_slice text)
{
    request->is_full |= tc_bytes_append(&request->text, text) != 0;
}

static void add_text(struct tc_adapter_request *request, const char *text)
{
    add(request, tc_slice_of(text));
}

static void add_name(struct tc_adapter_request *request, const char *name)
{
    char text[64];
    if (request->text.len == 0) {
        snprintf(text, sizeof text, "{\"op\":\"%s\"", request->op);
        add_text(request, text);
    }
    snprintf(text, sizeof text, ",\"%s\":", name);
    add_text(request, text);
}

void tc_adapter_add_number(struct tc_adapter_request *request, const char *name, uint64_t number)
{
    char digits[24];
    snprintf(digits, sizeof digits, "%" PRIu64, number);
    add_name(request, name);
    add_text(request, digits);
}

void tc_adapter_add_bytes(struct tc_adapter_request *request, const char *name, struct tc_slice bytes)
{
    struct tc_slice text = {NULL, 0};
    request->is_full |= tc_text_encode(bytes, false, request->arena, &text) != 0;
    add_name(request, name);
    add_text(request, "\"");
    add(request, text);
    add_text(request, "\"");
}

/* In JSON a line break is white space. */
void tc_adapter_add_json(struct tc_adapter_request *request, const char *name, struct tc_slice json)
{
    add_name(request, name);
    const size_t start = request->text.len;
    add(request, json);
    for (size_t i = start; i < request->text.len; i++)
        if (request->text.data[i] == '\n' || request->text.data[i] == '\r')
            request->text.data[i] = ' ';
}

static void add_string(struct tc_adapter_request *request, const char *name, struct tc_slice text)
{
    add_name(request, name);
    add_text(request, "\"");
    for (size_t i = 0; i < text.len; i++) {
        const uint8_t c = text.data[i];
        char escaped[8];
        snprintf(escaped, sizeof escaped, c < ' ' || c > '~' || c == '"' || c == '\\' ? "\\u%04x" : "%c", c);
        add_text(request, escaped);
    }
    add_text(request, "\"");
}

static int fail(const struct tc_adapter_request *request, const char *why)
{
    char part[48];
    snprintf(part, sizeof part, "the adapter's %s", request->op);
    return tc_described_fail(request->p, request->is_forged, request->about, part, why);
}

/* Fails with a text of the adapter's, of which what is printable is shown. */
static int fail_with(const struct tc_adapter_request *request, const char *what, struct tc_slice text, size_t most)
{
    char why[512];
    const size_t len = (size_t)snprintf(why, sizeof why, "%s", what);
    tc_copy_printable(tc_slice_take(&text, most), why + len, sizeof why - len);
    return fail(request, why);
}

int tc_adapter_fail_quoting(const struct tc_adapter_request *request, const char *what, struct tc_slice text)
{
    return fail_with(request, what, text, SIZE_MAX);
}

int tc_adapter_fail_expecting(const struct tc_adapter_request *request, const char *member)
{
    char what[96];
    snprintf(what, sizeof what, "expected an answer with %s, found ", member);
    return fail_with(request, what, tc_json_source(request->answer), SHOWN_MAX);
}

int tc_adapter_send(struct tc_adapter_request *request, bool is_pure)
{
    const struct tc_adapter *adapter = &request->p->adapter;
    struct tc_error err;
    struct tc_slice line = {NULL, 0};
    struct tc_field_value said;
    int rc;
    add_text(request, "}");
    if (!adapter->ask)
        rc = tc_error_set(&err, TC_EIO,
                          "it was not started: add --adapter, if you trust the command in the cluster file");
    else if (request->is_full)
        rc = tc_error_set(&err, TC_ELIMIT, "the request is too long");
    else
        rc = adapter->ask(adapter->self, tc_bytes_slice(&request->text), is_pure, request->arena, &line, &err);
    tc_bytes_free(&request->text);
    if (rc != 0) {
        request->is_forged &= rc != TC_EIO; /* later messages are not read either */
        (void)fail(request, err.text);
        if (rc == TC_EIO)
            tc_described_doubt(request->p);
        return TC_ESCRIPT;
    }
    if (tc_json_codec.decode(NULL, NULL, line, request->arena, &request->answer, NULL) != 0)
        return fail_with(request, "expected a line of JSON, found ", line, SHOWN_MAX);
    if (tc_fields_get(request->answer, "error", 0, &said) == 0 && said.bytes.len > 0)
        return tc_adapter_fail_quoting(request, "", said.bytes);
    return 0;
}

int tc_adapter_take_bytes(const struct tc_adapter_request *request, const char *name, struct tc_slice *bytes)
{
    struct tc_field_value value;
    char member[48];
    if (tc_fields_get(request->answer, name, 0, &value) == 0 && value.type == TC_FIELD_STRING &&
        tc_text_decode(value.bytes, false, request->arena, bytes) == 0)
        return 0;
    snprintf(member, sizeof member, "\"%s\" in base64", name);
    return tc_adapter_fail_expecting(request, member);
}

bool tc_described_needs_adapter(const struct tc_description *d)
{
    bool signs = false;
    for (uint32_t i = 0; i < d->says_count; i++)
        signs |= d->says[i].signing.by_adapter;
    return signs || d->plain == TC_PLAIN_ADAPTER || d->transport == &tc_adapter_transport;
}

/* A format need not express every forged step, and the stranger's key is optional. */
static int send_optional(struct tc_adapter_request *request)
{
    const int rc = tc_adapter_send(request, true);
    const bool is_refused = rc != 0 && request->answer.base && request->is_forged;
    return is_refused && request->p->description->is_standard ? TC_EUNSUPPORTED : rc;
}

/* ---- messages ---- */

/* Tells what stands around the payload, since its type may depend on that. */
static void add_surroundings(struct tc_adapter_request *request, const struct tc_parts *parts)
{
    struct tc_field_value value;
    if (parts->call.part != 0 || (request->p->description->is_standard && parts->call.path.len > 0)) {
        add_string(request, "path", parts->call.path);
        tc_adapter_add_number(request, "answer", parts->call.part == TC_CALL_ANSWER);
    }
    if (parts->head.base && tc_fields_get(parts->head, "kind", 0, &value) == 0) {
        if (value.type == TC_FIELD_STRING || value.type == TC_FIELD_BYTES)
            add_string(request, "kind", value.bytes);
        else
            tc_adapter_add_number(request, "kind", value.uint_value);
    }
}

int tc_adapter_decode(struct tc_described *p, struct tc_parts *parts, struct tc_arena *arena)
{
    struct tc_adapter_request request = {
        .p = p, .arena = arena, .op = "decode", .about = parts->payload, .is_forged = parts->is_forged};
    tc_adapter_add_bytes(&request, "bytes", parts->payload);
    add_surroundings(&request, parts);
    const int rc = tc_adapter_send(&request, true);
    if (rc != 0)
        return rc;
    if (tc_json_member(request.answer, "message", arena, &parts->plain) != 0 || parts->plain.len == 0 ||
        (parts->plain.data[0] != '{' && parts->plain.data[0] != 'n'))
        return tc_adapter_fail_expecting(&request, "\"message\", an object or null");
    return parts->plain.data[0] == '{' ? 0 : TC_EMALFORMED;
}

int tc_adapter_encode(struct tc_described *p, const struct tc_parts *parts, struct tc_slice json,
                      struct tc_arena *arena, struct tc_slice *payload)
{
    struct tc_adapter_request request = {
        .p = p, .arena = arena, .op = "encode", .about = parts->payload, .is_forged = parts->is_forged};
    tc_adapter_add_json(&request, "message", json);
    tc_adapter_add_bytes(&request, "bytes", parts->payload);
    add_surroundings(&request, parts);
    const int rc = send_optional(&request);
    return rc != 0 ? rc : tc_adapter_take_bytes(&request, "bytes", payload);
}

int tc_adapter_rebuild(struct tc_described *p, const struct tc_parts *parts, struct tc_arena *arena,
                       struct tc_slice *json)
{
    struct tc_parts built = {.is_forged = parts->is_forged};
    int rc = tc_adapter_encode(p, &built, *json, arena, &built.payload);
    if (rc == 0)
        rc = tc_adapter_decode(p, &built, arena);
    *json = built.plain;
    return rc;
}

/* ---- signatures ---- */

static void add_signed(struct tc_adapter_request *request, uint16_t node, const char *type)
{
    if (node != TC_NODE_NONE)
        tc_adapter_add_number(request, "node", node);
    add_string(request, "type", tc_slice_of(type));
    tc_adapter_add_bytes(request, "bytes", request->about);
}

int tc_adapter_sign(struct tc_described *p, uint16_t node, const char *type, struct tc_slice bytes,
                    struct tc_arena *arena, struct tc_slice *signature)
{
    const char *op = node == TC_NODE_NONE ? "sign_as_stranger" : "sign";
    struct tc_adapter_request request = {.p = p, .arena = arena, .op = op, .about = bytes, .is_forged = true};
    add_signed(&request, node, type);
    const int rc = node == TC_NODE_NONE ? send_optional(&request) : tc_adapter_send(&request, true);
    return rc != 0 ? rc : tc_adapter_take_bytes(&request, "signature", signature);
}

/* Oracles ask for it where a replica may have contradicted itself, so a failure leaves safety open. */
static int ask_validity(struct tc_adapter_request *request, struct tc_slice signature)
{
    struct tc_slice text;
    tc_adapter_add_bytes(request, "signature", signature);
    if (tc_adapter_send(request, true) == 0) {
        const int first =
            tc_json_member(request->answer, "valid", request->arena, &text) == 0 && text.len > 0 ? text.data[0] : 0;
        if (first == 't' || first == 'f' || first == 'n')
            return first == 't' ? 0 : first == 'f' ? TC_ESIGNATURE : TC_EKEY;
        (void)tc_adapter_fail_expecting(request, "\"valid\": true, false or null");
    }
    tc_described_doubt(request->p);
    return TC_ESCRIPT;
}

int tc_adapter_verify(struct tc_described *p, uint16_t node, const char *type, struct tc_slice bytes,
                      struct tc_slice signature, struct tc_arena *arena)
{
    struct tc_adapter_request request = {.p = p, .arena = arena, .op = "verify", .about = bytes};
    add_signed(&request, node, type);
    return ask_validity(&request, signature);
}

static void append_text(struct tc_adapter_request *request, const char *text)
{
    request->is_full |= tc_bytes_append(&request->text, tc_slice_of(text)) != 0;
}

static void append_node(struct tc_adapter_request *request, const char *before, unsigned node)
{
    char text[32];
    snprintf(text, sizeof text, "%s%u", before, node);
    append_text(request, text);
}

static void begin_list(struct tc_adapter_request *request, const char *name)
{
    tc_adapter_add_json(request, name, (struct tc_slice){(const uint8_t *)"[", 1});
}

int tc_adapter_verify_certificate(struct tc_described *p, const struct tc_nodeset *signers, const char *type,
                                  struct tc_slice bytes, struct tc_slice signature, struct tc_arena *arena)
{
    struct tc_adapter_request request = {.p = p, .arena = arena, .op = "verify_certificate", .about = bytes};
    add_signed(&request, TC_NODE_NONE, type);
    if (signers) {
        begin_list(&request, "signers");
        for (unsigned node = 0, count = 0; node < TC_REPLICAS_MAX; node++)
            if (tc_nodeset_has(signers, node))
                append_node(&request, count++ > 0 ? "," : "", node);
        append_text(&request, "]");
    }
    return ask_validity(&request, signature);
}

int tc_adapter_aggregate(struct tc_described *p, const struct tc_share *shares, size_t count, const char *type,
                         struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature)
{
    struct tc_adapter_request request = {.p = p, .arena = arena, .op = "aggregate", .about = bytes, .is_forged = true};
    add_signed(&request, TC_NODE_NONE, type);
    begin_list(&request, "shares");
    for (size_t i = 0; i < count; i++) {
        append_node(&request, i > 0 ? ",{\"node\":" : "{\"node\":", shares[i].node);
        tc_adapter_add_bytes(&request, "signature", shares[i].signature);
        append_text(&request, "}");
    }
    append_text(&request, "]");
    const int rc = tc_adapter_send(&request, true);
    return rc != 0 ? rc : tc_adapter_take_bytes(&request, "signature", signature);
}
