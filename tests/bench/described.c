/* What a described protocol costs beside a built-in one: the reference PBFT as turncoat knows it and as
 * tests/lib/pbft.lua describes it, decoding the same frames. Messages come three times each, as a broadcast to three
 * replicas does.
 *
 *   bench_described [ROUNDS]                  nanoseconds a message, the smallest of the rounds, in turns
 *   bench_described pbft|described MESSAGE    decodes that message alone 6000 times, for callgrind */
#include "../lib/pbft_make.h"
#include "lua/host/config/protocol_file.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FRAMES 2000 /* more than the proposals that a described protocol remembers */
#define COPIES 3

static const char *const names[] = {"prepare", "checkpoint", "request", "pre-prepare", "pre-prepare-64", "view-change"};

static const char operation[] = "a request of some fifty bytes, as they come here";

struct load {
    struct tc_slice frames[FRAMES];
    size_t count;
};

static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static struct tc_slice make_proposal(struct tc_make *make, uint64_t sequence, size_t count)
{
    Wire__Envelope *requests[64];
    for (size_t i = 0; i < count; i++)
        requests[i] = tc_make_request(make, 128 + i % 4, sequence * 64 + i, operation);
    return tc_make_frame(make, tc_make_proposal(make, 0, 0, sequence, requests, count));
}

static struct tc_slice make_frame(struct tc_make *make, const char *name, uint64_t sequence)
{
    static const uint32_t signers[] = {1, 2};
    const ProtobufCBinaryData digest = tc_make_digest(make, (uint8_t)sequence | 1);
    if (strcmp(name, "prepare") == 0)
        return tc_make_frame(make, tc_make_prepare(make, 1, 0, sequence, digest));
    if (strcmp(name, "checkpoint") == 0)
        return tc_make_frame(make, tc_make_checkpoint(make, 1, sequence, digest));
    if (strcmp(name, "request") == 0)
        return tc_make_frame(make, tc_make_request(make, 128, sequence, operation));
    if (strcmp(name, "view-change") != 0)
        return make_proposal(make, sequence, strcmp(name, "pre-prepare") == 0 ? 1 : 64);
    Pbft__Prepared *prepared = tc_make_prepared(make, 0, sequence, digest, signers, 2);
    return tc_make_frame(make, tc_make_view_change(make, 1, 1, 0, &prepared, 1));
}

static void fill(struct load *load, struct tc_make *make, const char *name)
{
    load->count = strcmp(name, "pre-prepare-64") == 0 ? FRAMES / 10 : FRAMES;
    for (size_t i = 0; i < load->count; i++)
        load->frames[i] = make_frame(make, name, i + 1);
}

/* Apart from the rest, so that callgrind can count it alone. */
__attribute__((noinline)) static uint64_t decode_all(const struct tc_protocol *protocol, struct tc_make *make,
                                                     const struct load *load, struct tc_arena *arena)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < load->count * COPIES; i++) {
        struct tc_message m = {.from = 1, .to = (uint16_t)(i % COPIES)};
        tc_arena_reset(arena);
        if (tc_protocol_decode(protocol, &make->env, load->frames[i / COPIES], arena, &m) != 0)
            abort();
        sum += m.statement_count;
    }
    return sum;
}

static double measure(const struct tc_protocol *protocol, struct tc_make *make, const struct load *load,
                      struct tc_arena *arena)
{
    const uint64_t begun_ns = now_ns();
    decode_all(protocol, make, load, arena);
    return (double)(now_ns() - begun_ns) / (double)(load->count * COPIES);
}

static void compare(const struct tc_protocol *described, struct tc_make *make, const char *name, int rounds)
{
    static struct load load;
    struct tc_arena arena;
    double least[2] = {1e18, 1e18};
    tc_arena_init(&arena, (size_t)64 << 20);
    fill(&load, make, name);
    for (int i = 0; i < 2 * rounds; i++) {
        const double took = measure(i % 2 ? described : &tc_pbft, make, &load, &arena);
        least[i % 2] = took < least[i % 2] ? took : least[i % 2];
    }
    printf("%-16s %6zu bytes  built-in %7.0f ns  described %7.0f ns  %5.2f\n", name, load.frames[0].len, least[0],
           least[1], least[1] / least[0]);
    tc_arena_free(&arena);
}

int main(int argc, char **argv)
{
    static struct tc_make make;
    static struct load load;
    const struct tc_protocol *described;
    struct tc_arena arena;
    struct tc_error err = {0};
    if (sodium_init() < 0 ||
        tc_protocol_file_load(TC_SOURCE_LUA_DIR, TC_SOURCE_DIR "/tests/lib/pbft.lua", "", &described, &err) != 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    tc_make_init(&make, 4);
    make.arena.total_max = (size_t)4 << 30;
    tc_arena_init(&arena, (size_t)64 << 20);
    if (argc > 2) {
        fill(&load, &make, argv[2]);
        printf("%llu statements\n", (unsigned long long)decode_all(strcmp(argv[1], "pbft") == 0 ? &tc_pbft : described,
                                                                   &make, &load, &arena));
    }
    for (size_t i = 0; argc <= 2 && i < sizeof names / sizeof *names; i++)
        compare(described, &make, names[i], argc > 1 ? atoi(argv[1]) : 9);
    tc_arena_free(&arena);
    tc_make_free(&make);
    return 0;
}
