/* Signatures of foreign protocols: how many of a vote's 190 bytes one core signs and verifies in a second of its time.
 * bench_keys [ROUNDS] */
#include "proxy/wire/keys/keys.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define ROUNDS_MAX 99
#define ROUND_NS   UINT64_C(100000000)

static const uint8_t vote[190] = {1, 2, 3};

static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static int compare(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

/* Calls a second, in one round. */
static double measure(const struct tc_keyring *keys, const struct tc_signature_form *form, bool is_verifying)
{
    struct tc_arena arena;
    struct tc_slice signature;
    size_t calls = 0;
    const struct tc_slice bytes = {vote, sizeof vote};
    tc_arena_init(&arena, 4096);
    if (tc_sign_exact(keys, 0, form, bytes, &arena, &signature) < 0)
        abort();
    const uint64_t begun_ns = now_ns();
    uint64_t spent_ns;
    do {
        for (int i = 0; i < 16; i++, calls++) {
            if (!is_verifying)
                tc_arena_reset(&arena);
            if ((is_verifying ? tc_verify_exact(keys, 0, form, bytes, signature)
                              : tc_sign_exact(keys, 0, form, bytes, &arena, &signature)) != 0)
                abort();
        }
        spent_ns = now_ns() - begun_ns;
    } while (spent_ns < ROUND_NS);
    tc_arena_free(&arena);
    return (double)calls * 1e9 / (double)spent_ns;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        struct tc_signature_form form;
    } schemes[] = {
        {"Ed25519", {.scheme = TC_SIGNATURE_ED25519}},
        {"ECDSA P-256", {.scheme = TC_SIGNATURE_P256}},
        {"ECDSA secp256k1", {.scheme = TC_SIGNATURE_SECP256K1}},
        {"HMAC-SHA256", {.scheme = TC_SIGNATURE_HMAC, .peer = TC_NODE_NONE}},
    };
    static const char key[] = "0101010101010101010101010101010101010101010101010101010101010101";
    const unsigned long asked = argc > 1 ? strtoul(argv[1], NULL, 10) : 9;
    const size_t rounds = asked < 1 ? 1 : asked > ROUNDS_MAX ? ROUNDS_MAX : asked;
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    if (sodium_init() < 0 || !keys ||
        tc_keyring_add_foreign(keys, 0, (struct tc_slice){(const uint8_t *)key, sizeof key - 1}, NULL) < 0)
        return 1;
    printf("calls in a second of one core, median of %zu rounds\n%-16s %12s %12s\n", rounds, "", "signed", "verified");
    for (size_t i = 0; i < sizeof schemes / sizeof *schemes; i++) {
        double rates[2][ROUNDS_MAX];
        for (size_t round = 0; round < rounds; round++)
            for (int side = 0; side < 2; side++)
                rates[side][round] = measure(keys, &schemes[i].form, side == 1);
        for (int side = 0; side < 2; side++)
            qsort(rates[side], rounds, sizeof **rates, compare);
        printf("%-16s %12.0f %12.0f\n", schemes[i].name, rates[0][rounds / 2], rates[1][rounds / 2]);
    }
    tc_keyring_free(keys);
    return 0;
}
