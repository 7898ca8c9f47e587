#include "curve.h"
#include "nonce.h"
#include "proxy/base/error.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/obj_mac.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

struct tc_curve {
    EC_GROUP *group;
    int size;            /* bytes of a number */
    BN_MONT_CTX *mont;   /* of the order; the group's */
    const BIGNUM *order; /* the group's */
    BIGNUM *half;        /* of the order, rounded down: a higher s is the higher one */
    BIGNUM *inverter;    /* order - 2: x to its power is 1/x */
};

struct tc_curve *tc_curve_new(enum tc_curve_name name)
{
    static const int names[] = {
        [TC_CURVE_P256] = NID_X9_62_prime256v1, [TC_CURVE_SECP256K1] = NID_secp256k1, [TC_CURVE_P384] = NID_secp384r1};
    struct tc_curve *c = calloc(1, sizeof *c);
    if (!c)
        return NULL;
    c->group = EC_GROUP_new_by_curve_name(names[name]);
    c->half = BN_new();
    if (c->group && c->half) {
        c->mont = EC_GROUP_get_mont_data(c->group);
        c->order = EC_GROUP_get0_order(c->group);
        c->size = BN_num_bytes(c->order);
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

size_t tc_curve_size(const struct tc_curve *c)
{
    return (size_t)c->size;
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

static bool write_point(const struct tc_curve *c, struct work *w, uint8_t *point)
{
    BIGNUM *x = BN_CTX_get(w->ctx), *y = BN_CTX_get(w->ctx);
    return y && EC_POINT_get_affine_coordinates(c->group, w->point, x, y, w->ctx) &&
           BN_bn2binpad(x, point, c->size) == c->size && BN_bn2binpad(y, point + c->size, c->size) == c->size;
}

bool tc_curve_point(const struct tc_curve *c, const uint8_t *secret, uint8_t *point)
{
    struct work w;
    bool ok = begin_work(&w, c);
    BIGNUM *number = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = number && BN_bin2bn(secret, c->size, number) && is_scalar(c, number) &&
         EC_POINT_mul(c->group, w.point, number, NULL, NULL, w.ctx) && write_point(c, &w, point);
    end_work(&w);
    return ok;
}

/* Sets w->point to (x, y); false if that is not on the curve. */
static bool set_point(const struct tc_curve *c, struct work *w, const uint8_t *point)
{
    BIGNUM *x = BN_CTX_get(w->ctx), *y = BN_CTX_get(w->ctx);
    return y && BN_bin2bn(point, c->size, x) && BN_bin2bn(point + c->size, c->size, y) &&
           EC_POINT_set_affine_coordinates(c->group, w->point, x, y, w->ctx);
}

bool tc_curve_read_point(const struct tc_curve *c, struct tc_slice bytes, uint8_t *point)
{
    struct work w;
    bool ok = begin_work(&w, c);
    if (ok && bytes.len == 2 * tc_curve_size(c))
        ok = set_point(c, &w, bytes.data);
    else if (ok)
        ok = bytes.len > 1 && EC_POINT_oct2point(c->group, w.point, bytes.data, bytes.len, w.ctx);
    ok = ok && write_point(c, &w, point);
    end_work(&w);
    return ok;
}

/* The number that a digest stands for: as many of its first bytes as the order has, reduced. */
static bool read_digest(const struct tc_curve *c, struct tc_slice digest, BIGNUM *number, BN_CTX *ctx)
{
    return number && BN_bin2bn(digest.data, digest.len < (size_t)c->size ? (int)digest.len : c->size, number) &&
           BN_nnmod(number, number, c->order, ctx);
}

/* r := x of k G, s := (z + r secret) / k. Leaves k G in w->point. */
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
static bool sign_number(const struct tc_curve *c, struct work *w, const uint8_t *secret, const BIGNUM *z,
                        bool is_sha512, BIGNUM *r, BIGNUM *s)
{
    struct tc_nonce nonce;
    uint8_t bytes[TC_CURVE_SIZE_MAX];
    BIGNUM *number = BN_CTX_get(w->ctx), *k = BN_CTX_get(w->ctx);
    bool ok = k && BN_bin2bn(secret, c->size, number) && BN_bn2binpad(z, bytes, c->size) == c->size;
    if (ok)
        tc_nonce_begin(&nonce, is_sha512, tc_curve_size(c), secret, bytes);
    do {
        if (ok)
            tc_nonce_next(&nonce, bytes);
        ok = ok && BN_bin2bn(bytes, c->size, k);
        if (ok && is_scalar(c, k))
            ok = compute_signature(c, w, number, z, k, r, s);
    } while (ok && (BN_is_zero(r) || BN_is_zero(s)));
    sodium_memzero(&nonce, sizeof nonce);
    sodium_memzero(bytes, sizeof bytes);
    return ok;
}

/* Of the y of w->point; -1: out of memory. */
static int get_parity(const struct tc_curve *c, struct work *w)
{
    BIGNUM *y = BN_CTX_get(w->ctx);
    return y && EC_POINT_get_affine_coordinates(c->group, w->point, NULL, y, w->ctx) ? BN_is_odd(y) : -1;
}

int tc_curve_sign(const struct tc_curve *c, const uint8_t *secret, struct tc_slice digest, bool is_sha512, bool low_s,
                  struct tc_curve_signature *signature)
{
    struct work w;
    bool ok = begin_work(&w, c);
    BIGNUM *z = ok ? BN_CTX_get(w.ctx) : NULL, *r = ok ? BN_CTX_get(w.ctx) : NULL, *s = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = s && read_digest(c, digest, z, w.ctx) && sign_number(c, &w, secret, z, is_sha512, r, s);
    signature->parity = ok ? get_parity(c, &w) : -1;
    ok = signature->parity >= 0;
    if (ok && low_s && BN_cmp(s, c->half) > 0) {
        ok = BN_sub(s, c->order, s);
        signature->parity ^= 1;
    }
    ok = ok && BN_bn2binpad(r, signature->numbers, c->size) == c->size &&
         BN_bn2binpad(s, signature->numbers + c->size, c->size) == c->size;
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

int tc_curve_verify(const struct tc_curve *c, const uint8_t *point, struct tc_slice digest, bool low_s,
                    const struct tc_curve_signature *signature)
{
    struct work w;
    const bool has_memory = begin_work(&w, c);
    bool ok = has_memory;
    BIGNUM *z = ok ? BN_CTX_get(w.ctx) : NULL, *r = ok ? BN_CTX_get(w.ctx) : NULL, *s = ok ? BN_CTX_get(w.ctx) : NULL;
    ok = s && BN_bin2bn(signature->numbers, c->size, r) && BN_bin2bn(signature->numbers + c->size, c->size, s) &&
         is_scalar(c, r) && is_scalar(c, s) && (!low_s || BN_cmp(s, c->half) <= 0) &&
         read_digest(c, digest, z, w.ctx) && set_point(c, &w, point) && is_signature(c, &w, z, r, s) &&
         (signature->parity < 0 || signature->parity == get_parity(c, &w));
    end_work(&w);
    return ok ? 0 : has_memory ? TC_ESIGNATURE : TC_EMEMORY;
}

size_t tc_curve_write_der(const struct tc_curve *c, const struct tc_curve_signature *signature,
                          uint8_t out[static TC_CURVE_DER_MAX])
{
    ECDSA_SIG *both = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(signature->numbers, c->size, NULL),
           *s = BN_bin2bn(signature->numbers + c->size, c->size, NULL);
    int len = 0;
    if (both && ECDSA_SIG_set0(both, r, s)) {
        len = i2d_ECDSA_SIG(both, &out);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(both);
    return len > 0 ? (size_t)len : 0;
}

bool tc_curve_read_der(const struct tc_curve *c, struct tc_slice der, struct tc_curve_signature *signature)
{
    uint8_t again[TC_CURVE_DER_MAX];
    const uint8_t *at = der.data;
    if (der.len == 0 || der.len > sizeof again)
        return false;
    ERR_set_mark();
    ECDSA_SIG *both = d2i_ECDSA_SIG(NULL, &at, (long)der.len);
    signature->parity = -1;
    const bool ok = both && BN_bn2binpad(ECDSA_SIG_get0_r(both), signature->numbers, c->size) == c->size &&
                    BN_bn2binpad(ECDSA_SIG_get0_s(both), signature->numbers + c->size, c->size) == c->size &&
                    tc_curve_write_der(c, signature, again) == der.len && memcmp(again, der.data, der.len) == 0;
    ECDSA_SIG_free(both);
    ERR_pop_to_mark();
    return ok;
}
