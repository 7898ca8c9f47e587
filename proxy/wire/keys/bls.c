/* The BLS keys of a keyring, and their signatures. */
#include "bundle.h"
#include "proxy/base/bytes.h"
#include "ring.h"

#include <string.h>

bool tc_bls_take_public(struct tc_bls_key *key, struct tc_slice bytes)
{
    for (enum tc_bls_placement placement = 0; placement < TC_BLS_PLACEMENTS; placement++) {
        if (bytes.len != tc_bls_key_size(placement))
            continue;
        memcpy(key->points[placement], bytes.data, bytes.len);
        return key->has_point[placement] = true;
    }
    return false;
}

static bool take_secret(const struct tc_bls_library *library, struct tc_slice secret, struct tc_bls_key *key)
{
    struct tc_bls_key made = {.has_secret = secret.len == TC_BLS_SECRET_SIZE};
    for (size_t i = 0; made.has_secret && i < TC_BLS_PLACEMENTS; i++)
        made.has_secret = made.has_point[i] = library->groups[i].derive(secret.data, made.points[i]);
    if (!made.has_secret)
        return false;
    *key = made;
    memcpy(key->secret, secret.data, secret.len);
    return true;
}

int tc_keyring_read_bls(struct tc_keyring *keys, uint32_t node, struct tc_slice text, const char *password,
                        struct tc_error *err)
{
    struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    struct tc_bundle bundle;
    if (!f || !f->bls_library || node >= TC_NODES_MAX)
        return tc_error_set(err, TC_EKEY, "BLS needs the library " TC_BLS_FILE);
    int rc = tc_bundle_read(text, password, true, &bundle, err);
    if (rc == 0 && !take_secret(f->bls_library, (struct tc_slice){bundle.bare, bundle.bare_len}, &f->nodes[node].bls))
        rc = tc_error_set(err, TC_EUSAGE,
                          "expected a secret key of BLS12-381, which is a big-endian number of 32 bytes below the "
                          "order of the group, found another key");
    tc_bundle_free(&bundle);
    return rc;
}

const struct tc_bls_library *tc_keyring_bls_library(const struct tc_keyring *keys)
{
    const struct tc_foreign_keys *f = keys ? tc_keyring_foreign(keys) : NULL;
    return f ? f->bls_library : NULL;
}

int tc_bls_sign(const struct tc_foreign_keys *f, uint32_t node, const struct tc_signature_form *form,
                struct tc_slice bytes, uint8_t out[static TC_BLS_POINT_MAX], size_t *len)
{
    const struct tc_bls_key *key = &f->nodes[node].bls;
    *len = tc_bls_signature_size(form->placement);
    if (!key->has_secret)
        return TC_EKEY;
    return f->bls_library->groups[form->placement].sign(key->secret, tc_slice_of(form->tag), bytes, out) ? 0 : TC_EKEY;
}

int tc_verify_aggregate(const struct tc_keyring *keys, const struct tc_nodeset *signers,
                        const struct tc_signature_form *form, struct tc_slice bytes, struct tc_slice signature)
{
    const struct tc_bls_library *library = tc_keyring_bls_library(keys);
    const size_t size = tc_bls_key_size(form->placement);
    uint8_t points[TC_NODES_MAX * TC_BLS_POINT_MAX];
    struct tc_slice all = {points, 0};
    if (!library)
        return TC_EKEY;
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        const struct tc_bls_key *key = &tc_keyring_foreign(keys)->nodes[node].bls;
        if (!tc_nodeset_has(signers, node))
            continue;
        if (!key->has_point[form->placement])
            return TC_EKEY;
        memcpy(points + all.len, key->points[form->placement], size);
        all.len += size;
    }
    return library->groups[form->placement].verify(all, tc_slice_of(form->tag), bytes, signature) ? 0 : TC_ESIGNATURE;
}

int tc_aggregate_exact(const struct tc_keyring *keys, const struct tc_signature_form *form, struct tc_slice shares,
                       struct tc_arena *arena, struct tc_slice *sum)
{
    const struct tc_bls_library *library = tc_keyring_bls_library(keys);
    uint8_t point[TC_BLS_POINT_MAX] = {0xc0}; /* the point at infinity, which is the sum of no shares */
    if (!library)
        return TC_EKEY;
    if (shares.len > 0 && !library->groups[form->placement].aggregate(shares, point))
        return TC_EMALFORMED;
    *sum = tc_arena_copy(arena, (struct tc_slice){point, tc_bls_signature_size(form->placement)});
    return sum->data ? 0 : TC_ELIMIT;
}
