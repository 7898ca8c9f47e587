/* Parses JSON lines. A key with a wrong type or a value out of range is an error; unknown keys are ignored, so that
 * other implementations may add their own. */
#include "lines_internal.h"
#include "lines_log.h"
#include "proxy/base/characters.h"

#include "proxy/base/names.h"

#include <jansson.h>
#include <string.h>

struct reader {
    json_t *object;
    struct tc_arena *arena;
    struct tc_error *err;
    int code;  /* the first error; later ones are ignored */
    int depth; /* enclosing objects */
};

#define DEPTH_MAX 2

static void set_failure(struct reader *r, const char *key, const char *expected)
{
    if (r->code == 0)
        r->code = tc_error_set(r->err, TC_EMALFORMED, "key \"%s\": expected %s", key, expected);
}

/* An unsigned integer up to `max`; numbers with more than 63 bits are strings of digits. */
static uint64_t get_uint(struct reader *r, json_t *object, const char *key, uint64_t max, bool required)
{
    json_t *item = json_object_get(object, key);
    const double real = json_real_value(item);
    uint64_t value = 0;
    if (!item && !required)
        return 0;
    if (json_is_integer(item) && json_integer_value(item) >= 0) {
        value = (uint64_t)json_integer_value(item);
    } else if (json_is_real(item) && real >= 0 && real < 0x1p63 && real == (double)(uint64_t)real) {
        value = (uint64_t)real; /* languages without integers write 4 as 4.0 */
    } else if (json_is_string(item) && json_string_length(item) > 0 && json_string_length(item) <= 20) {
        for (const char *c = json_string_value(item); *c; c++) {
            if (*c < '0' || *c > '9' || value > (UINT64_MAX - (uint64_t)(*c - '0')) / 10) {
                set_failure(r, key, "an unsigned integer");
                return 0;
            }
            value = value * 10 + (uint64_t)(*c - '0');
        }
    } else {
        set_failure(r, key, "an unsigned integer");
        return 0;
    }
    if (value > max)
        set_failure(r, key, "a smaller number");
    return value > max ? 0 : value;
}

static bool get_bool(struct reader *r, json_t *object, const char *key)
{
    json_t *item = json_object_get(object, key);
    if (!json_is_boolean(item))
        set_failure(r, key, "true or false");
    return json_is_true(item);
}

/* The hexadecimal digits of a string, without an optional "0x". NULL: not a string. */
static const uint8_t *get_digits(const json_t *item, size_t *len)
{
    const char *text = json_string_value(item);
    const size_t prefix_len = text && text[0] == '0' && (text[1] == 'x' || text[1] == 'X') ? 2 : 0;
    *len = json_string_length(item) - prefix_len;
    return text ? (const uint8_t *)text + prefix_len : NULL;
}

/* A digest: 64 hexadecimal digits, "nil", or nothing if it is optional. */
static void get_value(struct reader *r, json_t *object, const char *key, bool required, struct tc_value *out)
{
    json_t *item = json_object_get(object, key);
    const char *text = json_string_value(item);
    size_t len;
    const uint8_t *digits = get_digits(item, &len);
    out->state = TC_VALUE_ABSENT;
    if (!required && (!item || (text && !*text)))
        return;
    if (text && strcmp(text, "nil") == 0)
        out->state = TC_VALUE_NIL;
    else if (len == 2 * sizeof out->bytes && tc_hex_read(digits, out->bytes, sizeof out->bytes))
        out->state = TC_VALUE_BYTES;
    else
        set_failure(r, key, "64 hexadecimal digits or \"nil\"");
}

static struct tc_slice get_bytes(struct reader *r, const char *key)
{
    const struct tc_slice none = {NULL, 0};
    const json_t *item = json_object_get(r->object, key);
    size_t len;
    const uint8_t *digits = get_digits(item, &len);
    if (!item || (digits && len == 0))
        return none;
    uint8_t *bytes = digits ? tc_arena_alloc(r->arena, len / 2 + 1) : NULL;
    if (digits && !bytes)
        set_failure(r, key, "fewer bytes");
    else if (!digits || len % 2 || !tc_hex_read(digits, bytes, len / 2))
        set_failure(r, key, "hexadecimal digits");
    return r->code ? none : (struct tc_slice){bytes, len / 2};
}

static const char *get_text(struct reader *r, const char *key)
{
    json_t *item = json_object_get(r->object, key);
    if (!json_is_string(item)) {
        set_failure(r, key, "a string");
        return "";
    }
    size_t len = json_string_length(item);
    char *copy = tc_arena_alloc(r->arena, len + 1);
    if (!copy) {
        set_failure(r, key, "a shorter string");
        return "";
    }
    memcpy(copy, json_string_value(item), len);
    copy[len] = '\0';
    return copy;
}

static enum tc_execution_origin get_origin(struct reader *r)
{
    const char *word = json_string_value(json_object_get(r->object, "origin"));
    for (int origin = TC_EXEC_EXECUTED; word && origin <= TC_EXEC_TENTATIVE; origin++)
        if (strcmp(word, tc_execution_origin_name((enum tc_execution_origin)origin)) == 0)
            return (enum tc_execution_origin)origin;
    set_failure(r, "origin", "executed, replayed, transferred or tentative");
    return TC_EXEC_EXECUTED;
}

static void get_operations(struct reader *r, struct tc_observation *out)
{
    json_t *list = json_object_get(r->object, "ops");
    size_t count = json_array_size(list);
    if (!json_is_array(list)) {
        set_failure(r, "ops", "a list");
        return;
    }
    struct tc_operation *operations = tc_arena_zalloc(r->arena, count * sizeof *operations);
    if (!operations) {
        set_failure(r, "ops", "fewer operations");
        return;
    }
    for (size_t i = 0; i < count && r->code == 0; i++) {
        json_t *item = json_array_get(list, i);
        struct tc_value digest;
        operations[i].client = (uint16_t)get_uint(r, item, "client", TC_NODES_MAX - 1, true);
        operations[i].timestamp = get_uint(r, item, "ts", UINT64_MAX, true);
        get_value(r, item, "digest", true, &digest);
        if (digest.state == TC_VALUE_BYTES)
            memcpy(operations[i].digest, digest.bytes, sizeof digest.bytes);
        else
            set_failure(r, "digest", "64 hexadecimal digits");
        operations[i].fresh = get_bool(r, item, "fresh");
    }
    out->executed.operations = operations;
    out->executed.operation_count = (uint32_t)count;
}

static void read_execute(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_EXECUTED;
    out->executed.sequence = get_uint(r, r->object, "seq", UINT64_MAX, true);
    out->executed.view = get_uint(r, r->object, "view", UINT64_MAX, true);
    out->executed.origin = get_origin(r);
    /* a transferred state has a state digest but no batch */
    bool batch = out->executed.origin != TC_EXEC_TRANSFERRED;
    get_value(r, r->object, "digest", batch, &out->executed.value);
    get_value(r, r->object, "state", !batch, &out->executed.state);
    get_operations(r, out);
}

static void read_view(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_VIEW;
    out->view.view = get_uint(r, r->object, "view", UINT64_MAX, true);
    out->view.active = get_bool(r, r->object, "active");
    out->view.timeout_ns = get_uint(r, r->object, "timeout_ns", UINT64_MAX, false);
}

static void read_stable(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_STABLE;
    out->stable.sequence = get_uint(r, r->object, "seq", UINT64_MAX, true);
    get_value(r, r->object, "state", false, &out->stable.state);
}

static void read_member(struct reader *r, struct tc_observation *out)
{
    struct tc_value key;
    out->kind = TC_OBS_MEMBER;
    out->member.sequence = get_uint(r, r->object, "seq", UINT64_MAX, true);
    out->member.index = (uint32_t)get_uint(r, r->object, "index", UINT32_MAX, true);
    out->member.count = (uint32_t)get_uint(r, r->object, "count", UINT32_MAX, true);
    out->member.power = get_uint(r, r->object, "power", UINT64_MAX, true);
    out->member.node = TC_NODE_NONE;
    if (json_object_get(r->object, "member"))
        out->member.node = (uint16_t)get_uint(r, r->object, "member", TC_REPLICAS_MAX - 1, true);
    get_value(r, r->object, "key", false, &key);
    if (key.state == TC_VALUE_BYTES)
        memcpy(out->member.public_key, key.bytes, sizeof out->member.public_key);
}

static void read_complaint(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_COMPLAINT;
    if (json_object_get(r->object, "peer"))
        out->peer = (uint16_t)get_uint(r, r->object, "peer", TC_NODES_MAX - 1, true);
    out->text = get_text(r, "text");
}

static void read_fact(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_FACT;
    out->text = get_text(r, "text");
}

static void read_up(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_NODE_UP;
    out->text = get_text(r, "protocol");
}

static void read_request(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_REQUESTED;
    out->client.timestamp = get_uint(r, r->object, "ts", UINT64_MAX, true);
    get_value(r, r->object, "digest", false, &out->client.digest);
    out->client.operation = get_bytes(r, "op");
}

static void read_reply(struct reader *r, struct tc_observation *out)
{
    out->kind = TC_OBS_REPLIED;
    out->client.timestamp = get_uint(r, r->object, "ts", UINT64_MAX, true);
    get_value(r, r->object, "digest", false, &out->client.digest);
    out->client.result = get_bytes(r, "result");
    out->client.latency_ns = get_uint(r, r->object, "latency_ns", UINT64_MAX, false);
    out->client.ok = get_bool(r, r->object, "ok");
}

static const struct {
    const char *name;
    void (*read)(struct reader *r, struct tc_observation *out);
} events[] = {
    {"execute", read_execute},     {"view", read_view},     {"stable", read_stable},
    {"complaint", read_complaint}, {"up", read_up},         {"request", read_request},
    {"reply", read_reply},         {"member", read_member}, {"fact", read_fact},
};

static int parse_object(struct tc_slice line, struct reader *r, struct tc_observation *out);

/* docker's json-file driver and journald's JSON wrap the line in an object. */
static int read_wrapped(struct reader *r, struct tc_observation *out)
{
    const char *line = json_string_value(json_object_get(r->object, "log"));
    line = line ? line : json_string_value(json_object_get(r->object, "MESSAGE"));
    if (!line || r->depth == DEPTH_MAX)
        return tc_error_set(r->err, TC_EUNSUPPORTED, "not a line about a node");
    struct reader inner = {.arena = r->arena, .err = r->err, .depth = r->depth + 1};
    return parse_object(tc_log_object((struct tc_slice){(const uint8_t *)line, strlen(line)}), &inner, out);
}

static int read_object(struct reader *r, struct tc_observation *out)
{
    const char *name = json_string_value(json_object_get(r->object, "e"));
    for (size_t i = 0; name && i < sizeof events / sizeof *events; i++) {
        if (strcmp(name, events[i].name) != 0)
            continue;
        out->node = (uint16_t)get_uint(r, r->object, "node", TC_NODES_MAX - 1, true);
        events[i].read(r, out);
        return r->code;
    }
    return name ? tc_error_set(r->err, TC_EUNSUPPORTED, "not a line about a node") : read_wrapped(r, out);
}

static void clear_observation(struct tc_observation *out)
{
    memset(out, 0, sizeof *out);
    out->node = out->peer = TC_NODE_NONE;
    out->text = "";
}

static int parse_object(struct tc_slice line, struct reader *r, struct tc_observation *out)
{
    static const char opening[] = "{\"e\":";
    json_error_t why;
    clear_observation(out);
    if (line.len == 0 || line.data[0] != '{') /* the common case in foreign logs, for which no parser is needed */
        return tc_error_set(r->err, TC_EUNSUPPORTED, "not a JSON object");
    r->object = json_loadb((const char *)line.data, line.len, JSON_REJECT_DUPLICATES, &why);
    if (!r->object) {
        bool is_own = line.len >= sizeof opening - 1 && memcmp(line.data, opening, sizeof opening - 1) == 0;
        return tc_error_set(r->err, is_own ? TC_EMALFORMED : TC_EUNSUPPORTED, "not JSON: %s", why.text);
    }
    const int rc = read_object(r, out);
    json_decref(r->object);
    return rc;
}

int tc_line_parse_json(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out, struct tc_error *err)
{
    struct reader r = {.arena = arena, .err = err};
    return parse_object(line, &r, out);
}

int tc_line_parse(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out, struct tc_error *err)
{
    clear_observation(out);
    if (tc_line_scan(line, arena, out))
        return 0;
    const struct tc_slice object = tc_log_object(line);
    if (object.len < line.len && object.len > 0 && tc_line_scan(object, arena, out))
        return 0;
    return tc_line_parse_json(object.len > 0 ? object : line, arena, out, err);
}
