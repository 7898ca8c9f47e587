#include "curve.h"
#include "nonce.h"
#include "proxy/base/error.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/obj_mac.h>
#include <sodium.h>
#include <stdlib.h>

struct tc_curve {
    EC_GROUP *group;
    BN_MONT_CTX *mont;   /* of the order; the group's */
    const BIGNUM *order; /* the group's */
    BIGNUM *half;        /* of the order, rounded down: a higher s is the higher one */
    BIGNUM *inverter;    /* order - 2: x to its power is 1/x */
};

struct tc_curve *tc_curve_new(enum tc_curve_name name)
{
    struct tc_curve *c = calloc(1, sizeof *c);
    if (!c)
        return NULL;
    c->group = EC_GROUP_new_by_curve_name(name == TC_CURVE_P256 ? NID_X9_62_prime256v1 : NID_secp256k1);
    c->half = BN_new();
    if (c->group && c->half) {
        c->mont = EC_GROUP_get_mont_data(c->group);
        c->order = EC_GROUP_get0_order(c->group);
        c->inverter = BN_dup(c->order);
    }
    if (!c->inverter || !BN_sub_word(c->inverter, 2) || !BN_rshift1(c->half, c->order)) {
        tc_curve_free(c);
        return NULL;
    }
    return c;
}

void tc_curve_free(struct tc_curve *c)
{
    if (!c)
        return;
    EC_GROUP_free(c->group);
    BN_free(c->half);
    BN_free(c->inverter);
    free(c);
}

/* What one call computes with. The context wipes its numbers when it is freed. */
struct work {
    BN_CTX *ctx;
    EC_POINT *point;
};

/* Failures of OpenSSL stay in a list of the thread, where the next TLS call would take them for its own: end_work
 * removes those since begin_work. */
static bool begin_work(struct work *w, const struct tc_curve *c)
{
    ERR_set_mark();
    w->ctx = BN_CTX_new();
    w->point = EC_POINT_new(c->group);
    if (w->ctx)
        BN_CTX_start(w->ctx);
    return w->ctx && w->point;
}

static void end_work(struct work *w)
{
    if (w->ctx)
        BN_CTX_end(w->ctx);
    BN_CTX_free(w->ctx);
    EC_POINT_clear_free(w->point);
    ERR_pop_to_mark();
}

static bool is_scalar(const struct tc_curve *c, const BIGNUM *number)
{
    return !BN_is_zero(number) && BN_cmp(number, c->order) < 0;
}

static bool write_point(const struct tc_curve *c, struct work *w, uint8_t point[static 64])
{
    BIGNUM *x = BN_CTX_get(w->ctx), *y = BN_CTX_get(w->ctx);
    return y && EC_POINT_get_affine_coordinates(c->group, w->point, x, y, w->ctx) && BN_bn2binpad(x, point, 32) == 32 &&
           BN_bn2binpad(y, point + 32, 32) == 32;
}

bool tc_curve_point(const struct tc_curve *c, const uint8_t secret[static 32], uint8_t point[static 64])
{
    struct work w;
    bool ok = begin_work(&w, c);
    BIGNUM *number = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = number && BN_bin2bn(secret, 32, number) && is_scalar(c, number) &&
         EC_POINT_mul(c->group, w.point, number, NULL, NULL, w.ctx) && write_point(c, &w, point);
    end_work(&w);
    return ok;
}

/* Sets w->point to (x, y); false if that is not on the curve. */
static bool set_point(const struct tc_curve *c, struct work *w, const uint8_t point[static 64])
{
    BIGNUM *x = BN_CTX_get(w->ctx), *y = BN_CTX_get(w->ctx);
    return y && BN_bin2bn(point, 32, x) && BN_bin2bn(point + 32, 32, y) &&
           EC_POINT_set_affine_coordinates(c->group, w->point, x, y, w->ctx);
}

bool tc_curve_read_point(const struct tc_curve *c, struct tc_slice bytes, uint8_t point[static 64])
{
    struct work w;
    bool ok = begin_work(&w, c);
    if (ok && bytes.len == 64)
        ok = set_point(c, &w, bytes.data);
    else if (ok)
        ok =
            (bytes.len == 33 || bytes.len == 65) && EC_POINT_oct2point(c->group, w.point, bytes.data, bytes.len, w.ctx);
    ok = ok && write_point(c, &w, point);
    end_work(&w);
    return ok;
}

/* The number that a digest stands for: its first 256 bits, reduced. */
static bool read_digest(const struct tc_curve *c, struct tc_slice digest, BIGNUM *number, BN_CTX *ctx)
{
    return number && BN_bin2bn(digest.data, digest.len < 32 ? (int)digest.len : 32, number) &&
           BN_nnmod(number, number, c->order, ctx);
}

/* r := x of k G, s := (z + r secret) / k. */
static bool compute_signature(const struct tc_curve *c, struct work *w, const BIGNUM *secret, const BIGNUM *z,
                              const BIGNUM *k, BIGNUM *r, BIGNUM *s)
{
    BIGNUM *sum = BN_CTX_get(w->ctx), *inverse = BN_CTX_get(w->ctx);
    return inverse && EC_POINT_mul(c->group, w->point, k, NULL, NULL, w->ctx) &&
           EC_POINT_get_affine_coordinates(c->group, w->point, r, NULL, w->ctx) && BN_nnmod(r, r, c->order, w->ctx) &&
           BN_to_montgomery(sum, r, c->mont, w->ctx) && BN_mod_mul_montgomery(sum, sum, secret, c->mont, w->ctx) &&
           BN_mod_add_quick(sum, sum, z, c->order) &&
           BN_mod_exp_mont_consttime(inverse, k, c->inverter, c->order, w->ctx, c->mont) &&
           BN_to_montgomery(inverse, inverse, c->mont, w->ctx) &&
           BN_mod_mul_montgomery(s, sum, inverse, c->mont, w->ctx);
}

/* Tries nonces until one gives a signature. The first does, but for one in 2^32 on P-256. */
static bool sign_number(const struct tc_curve *c, struct work *w, const uint8_t secret[static 32], const BIGNUM *z,
                        bool is_sha512, BIGNUM *r, BIGNUM *s)
{
    struct tc_nonce nonce;
    uint8_t bytes[32];
    BIGNUM *number = BN_CTX_get(w->ctx), *k = BN_CTX_get(w->ctx);
    bool ok = k && BN_bin2bn(secret, 32, number) && BN_bn2binpad(z, bytes, 32) == 32;
    if (ok)
        tc_nonce_begin(&nonce, is_sha512, secret, bytes);
    do {
        if (ok)
            tc_nonce_next(&nonce, bytes);
        ok = ok && BN_bin2bn(bytes, 32, k);
        if (ok && is_scalar(c, k))
            ok = compute_signature(c, w, number, z, k, r, s);
    } while (ok && (BN_is_zero(r) || BN_is_zero(s)));
    sodium_memzero(&nonce, sizeof nonce);
    sodium_memzero(bytes, sizeof bytes);
    return ok;
}

int tc_curve_sign(const struct tc_curve *c, const uint8_t secret[static 32], struct tc_slice digest, bool is_sha512,
                  bool low_s, uint8_t signature[static 64])
{
    struct work w;
    bool ok = begin_work(&w, c);
    BIGNUM *z = ok ? BN_CTX_get(w.ctx) : NULL, *r = ok ? BN_CTX_get(w.ctx) : NULL, *s = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = s && read_digest(c, digest, z, w.ctx) && sign_number(c, &w, secret, z, is_sha512, r, s);
    if (ok && low_s && BN_cmp(s, c->half) > 0)
        ok = BN_sub(s, c->order, s);
    ok = ok && BN_bn2binpad(r, signature, 32) == 32 && BN_bn2binpad(s, signature + 32, 32) == 32;
    end_work(&w);
    return ok ? 0 : TC_EMEMORY;
}

/* Whether the x of (z / s) G + (r / s) point is r. */
static bool is_signature(const struct tc_curve *c, struct work *w, const BIGNUM *z, const BIGNUM *r, const BIGNUM *s)
{
    BIGNUM *u = BN_CTX_get(w->ctx), *v = BN_CTX_get(w->ctx), *x = BN_CTX_get(w->ctx);
    return x && BN_mod_inverse(x, s, c->order, w->ctx) && BN_mod_mul(u, z, x, c->order, w->ctx) &&
           BN_mod_mul(v, r, x, c->order, w->ctx) && EC_POINT_mul(c->group, w->point, u, w->point, v, w->ctx) &&
           EC_POINT_get_affine_coordinates(c->group, w->point, x, NULL, w->ctx) && BN_nnmod(x, x, c->order, w->ctx) &&
           BN_cmp(x, r) == 0;
}

int tc_curve_verify(const struct tc_curve *c, const uint8_t point[static 64], struct tc_slice digest, bool low_s,
                    const uint8_t signature[static 64])
{
    struct work w;
    const bool has_memory = begin_work(&w, c);
    bool ok = has_memory;
    BIGNUM *z = ok ? BN_CTX_get(w.ctx) : NULL, *r = ok ? BN_CTX_get(w.ctx) : NULL, *s = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = s && BN_bin2bn(signature, 32, r) && BN_bin2bn(signature + 32, 32, s) && is_scalar(c, r) && is_scalar(c, s) &&
         (!low_s || BN_cmp(s, c->half) <= 0) && read_digest(c, digest, z, w.ctx) && set_point(c, &w, point) &&
         is_signature(c, &w, z, r, s);
    end_work(&w);
    return ok ? 0 : has_memory ? TC_ESIGNATURE : TC_EMEMORY;
}
