/* Arbitrary bytes as a key file, and as a signature. What a key signs, it verifies; the public keys that are written
 * down of it verify it too. */
#include "proxy/wire/keys/keys.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_key(struct tc_keyring *keys, struct tc_arena *arena, enum tc_signature_scheme scheme, bool is_pss)
{
    const struct tc_signature_form form = {.scheme = scheme, .is_pss = is_pss};
    const struct tc_slice text = {(const uint8_t *)"text", 4};
    struct tc_slice signature;
    if (tc_sign_exact(keys, 0, &form, text, arena, &signature) != 0)
        return;
    /* The numbers of a damaged RSA key do not belong together. */
    const int verdict = tc_verify_exact(keys, 0, &form, text, signature);
    if ((verdict != 0 && scheme != TC_SIGNATURE_RSA) || tc_verify_exact(keys, 1, &form, text, signature) != verdict)
        abort();
}

/* No arbitrary bytes are a signature. */
static void check_signature(struct tc_slice signature)
{
    static const char seed[] = "0101010101010101010101010101010101010101010101010101010101010101";
    static struct tc_keyring *keys;
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_P256};
    if (!keys) {
        keys = tc_keyring_new(TC_SCHEME_ED25519);
        if (!keys || tc_keyring_add_foreign(keys, 0, (struct tc_slice){(const uint8_t *)seed, 64}, NULL) < 0)
            abort();
    }
    if (tc_verify_exact(keys, 0, &form, signature, signature) != TC_ESIGNATURE)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct tc_slice input = {data, size};
    char written[TC_FOREIGN_TEXT_MAX];
    struct tc_error err = {0};
    struct tc_arena arena;
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    if (!keys)
        return 0;
    tc_arena_init(&arena, 4096);
    if (tc_keyring_read_foreign(keys, 0, input, "x", false, &err) == 0) {
        tc_keyring_foreign_text(keys, 0, written);
        if (tc_keyring_add_foreign_public(keys, 1, (struct tc_slice){(const uint8_t *)written, strlen(written)}, &err))
            abort();
        for (int scheme = TC_SIGNATURE_ED25519; scheme <= TC_SIGNATURE_RSA; scheme++)
            if (scheme != TC_SIGNATURE_HMAC)
                check_key(keys, &arena, (enum tc_signature_scheme)scheme, size % 2);
    } else if (err.code != TC_EUSAGE) {
        abort();
    }
    check_signature(input);
    tc_arena_free(&arena);
    tc_keyring_free(keys);
    return 0;
}
