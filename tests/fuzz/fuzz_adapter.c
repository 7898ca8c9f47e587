/* Arbitrary bytes as the answers of an adapter, one on each line and in turn, to every kind of request. A failure has
 * a reason, and a connection yields whole frames, but none before its handshakes are finished. */
#include "lua/host/config/protocol_file.h"
#include "proxy/wire/described/described.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define MEMORY_MAX ((size_t)16 << 20)
#define ROUNDS     6

static struct tc_slice input;
static size_t input_at;
static struct tc_arena arena;
static struct tc_cluster cluster = {.id = "fuzz", .n = 4, .f = 1};
static struct tc_protocol_env env = {.cluster = &cluster};
static const struct tc_slice frame = {(const uint8_t *)"\2xy", 3};

static void must(bool held)
{
    if (!held)
        abort();
}

static int give_line(void *self, struct tc_slice request, bool is_pure, struct tc_arena *to, struct tc_slice *answer,
                     struct tc_error *err)
{
    must(request.len > 0 && request.data[0] == '{' && !memchr(request.data, '\n', request.len));
    const uint8_t *line = input.data + input_at, *end = memchr(line, '\n', input.len - input_at);
    const size_t len = end ? (size_t)(end - line) : input.len - input_at;
    input_at = input_at + len + 1 < input.len ? input_at + len + 1 : 0;
    *answer = tc_arena_copy(to, (struct tc_slice){line, len});
    return len > 0 && answer->data ? 0 : tc_error_set(err, TC_EIO, "it has ended");
}

static struct tc_described *load(const char *name, const char *entries)
{
    char path[64];
    const struct tc_protocol *protocol = NULL;
    struct tc_error err = {0};
    snprintf(path, sizeof path, "/tmp/tc-fuzz-adapter-%ld-%s.lua", (long)getpid(), name);
    FILE *file = fopen(path, "wb");
    must(file != NULL);
    fprintf(file,
            "return protocol '%s' { %s, type = 't', sign = adapter { over = 'value', into = 'sig' },\n"
            "  says = { p = propose { sequence = 'seq', value = 'value' } }, second = function(m) m.value = 'x' end }",
            name, entries);
    must(fclose(file) == 0 && tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err) == 0);
    unlink(path);
    return tc_described_of(protocol);
}

static void begin(struct tc_described *p)
{
    tc_arena_reset(&arena);
    tc_described_reset(p, 0);
    p->last = (struct tc_error){0};
    p->adapter = (struct tc_adapter){.ask = give_line};
    input_at = 0;
}

static void try_payloads(struct tc_described *p)
{
    struct tc_message m = {.from = 0, .to = 1}, out = {0};
    struct tc_error err = {0};
    struct tc_slice signature;
    begin(p);
    if (tc_protocol_decode(&p->base, &env, frame, &arena, &m) == 0) {
        must(p->base.perturb(&p->base, &env, &m, 7, false, &arena, &out, &err) == 0 ? out.decoded : err.text[0]);
        must(p->base.sign(&p->base, &env, &m, 0, &arena, &out) != 0 || out.decoded);
    }
    begin(p);
    must(tc_adapter_sign(p, 0, "p", frame, &arena, &signature) == 0 || p->last.code != 0);
    begin(p);
    const int rc = tc_adapter_verify(p, 0, "p", frame, frame, &arena);
    must(rc == TC_ESCRIPT ? p->failure.code != 0 : rc == 0 || rc == TC_ESIGNATURE || rc == TC_EKEY);
}

static void forward_frames(struct tc_described *p, struct tc_transport *t, unsigned side, struct tc_bytes *frames)
{
    for (struct tc_slice rest = tc_bytes_slice(frames); rest.len > 0;) {
        const int64_t len = p->base.frame(&p->base, rest);
        must(len > 0 && (size_t)len <= rest.len && tc_adapter_transport.open(t));
        must(tc_adapter_transport.send(t, !side, (struct tc_slice){rest.data, (size_t)len}) == 0 || p->last.code != 0);
        rest = (struct tc_slice){rest.data + len, rest.len - (size_t)len};
    }
    frames->len = 0;
}

static void try_connection(struct tc_described *p, bool has_handshakes)
{
    const struct tc_transport_class *class = &tc_adapter_transport;
    struct tc_transport_io io = {0};
    struct tc_error err = {0};
    begin(p);
    p->adapter.has_handshakes = has_handshakes;
    struct tc_transport *t = class->create(&(struct tc_transport_config){.nodes = {0, 1}, .protocol = &p->base});
    must(t != NULL);
    const int rc = class->start(t, &io, &err);
    for (unsigned round = 0; rc == 0 && round < ROUNDS && class->receive(t, round % 2, frame, &io, &err) == 0;
         round++) {
        for (unsigned side = 0; side < 2; side++)
            forward_frames(p, t, side, &io.frames[side]);
        must(class->flush(t, &io) == 0);
        must(class->open(t) ? !io.holds_end[0] && !io.holds_end[1] : has_handshakes);
    }
    must(err.code == TC_EREFUSED ? has_handshakes && p->last.code != 0 : err.code == 0 || p->failure.code != 0);
    class->destroy(t);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&io.frames[side]);
        tc_bytes_free(&io.wire[side]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_described *payloads, *connections;
    if (!payloads) {
        payloads = load("payloads", "frame = length { bytes = 1 }, schema = adapter {}");
        connections = load("connections", "link = adapter {}");
        tc_arena_init(&arena, MEMORY_MAX);
    }
    if (size == 0)
        return 0;
    input = (struct tc_slice){data, size};
    try_payloads(payloads);
    try_connection(connections, false);
    try_connection(connections, true);
    return 0;
}
