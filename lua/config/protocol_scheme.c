/* Reads the kind of a signature: scheme, curve, hash and form. */
#include "protocol_read.h"

#include <stdio.h>
#include <string.h>

#define WORDS_MAX 6
#define HASHES    "a hash such as \"sha256\", \"sha1\", \"sha3-256\" or \"none\""

static bool read_ecdsa_word(const char *word, struct tc_signature_form *form)
{
    if (strcmp(word, "P-256") == 0)
        form->scheme = TC_SIGNATURE_P256;
    else if (strcmp(word, "P-384") == 0)
        form->scheme = TC_SIGNATURE_P384;
    else if (strcmp(word, "secp256k1") == 0)
        form->scheme = TC_SIGNATURE_SECP256K1;
    else if (strcmp(word, "raw") == 0)
        form->is_raw = true;
    else if (strcmp(word, "recoverable") == 0)
        form->recovery = TC_RECOVERY_0;
    else if (strcmp(word, "recoverable-27") == 0)
        form->recovery = TC_RECOVERY_27;
    else
        return false;
    return true;
}

static bool read_rsa_word(const char *word, struct tc_signature_form *form)
{
    if (strcmp(word, "pss") == 0)
        form->is_pss = true;
    else if (strcmp(word, "digest") == 0)
        form->is_digest = true;
    else
        return false;
    return true;
}

static bool read_hash(const char *word, struct tc_signature_form *form)
{
    form->hash = strcmp(word, "sha256") == 0   ? TC_SIGNATURE_SHA256
                 : strcmp(word, "sha512") == 0 ? TC_SIGNATURE_SHA512
                 : strcmp(word, "none") == 0   ? TC_SIGNATURE_DIGEST
                                               : TC_SIGNATURE_NAMED;
    snprintf(form->hash_name, sizeof form->hash_name, "%s", word);
    return form->hash != TC_SIGNATURE_NAMED || tc_signature_can_use(form->scheme, true, word);
}

/* What is wrong with the words together; NULL: nothing. */
static const char *find_conflict(const struct tc_signature_form *form, bool has_two_fields)
{
    if (has_two_fields && (form->recovery || form->scheme == TC_SIGNATURE_P384))
        return "ecdsa: expected one field in `into` with \"P-384\" or \"recoverable\", found two";
    if (form->is_pss && form->hash == TC_SIGNATURE_DIGEST)
        return "rsa: \"pss\" needs a hash, found \"none\"; name it, and add \"digest\" if `over` gives its digest";
    if (form->hash == TC_SIGNATURE_NAMED && !tc_signature_can_use(form->scheme, form->is_pss, form->hash_name))
        return "rsa: PKCS#1 v1.5 has no identifier for this hash; expected \"pss\", or \"none\" with the digest in "
               "`over`";
    return NULL;
}

void tc_protocol_scheme(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_signature_form *form)
{
    char made[16] = "", word[sizeof form->hash_name];
    tc_read_string(r, table, "", "made", made, sizeof made);
    *form = (struct tc_signature_form){.scheme = TC_SIGNATURE_ED25519, .peer = TC_NODE_NONE};
    const bool is_rsa = strcmp(made, "rsa") == 0;
    if (strcmp(made, "hmac") == 0)
        form->scheme = TC_SIGNATURE_HMAC;
    if (!is_rsa && strcmp(made, "ecdsa") != 0)
        return;
    form->scheme = is_rsa ? TC_SIGNATURE_RSA : TC_SIGNATURE_P256;
    for (int i = 1; i <= WORDS_MAX && !r->code; i++) {
        lua_rawgeti(r->L, table, i);
        snprintf(word, sizeof word, "%s", lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : "");
        lua_pop(r->L, 1);
        if (!word[0] || (is_rsa ? read_rsa_word : read_ecdsa_word)(word, form) || read_hash(word, form))
            continue;
        tc_read_fail(r, tc_protocol_key(file, "").text, "%s; found \"%s\"",
                     is_rsa ? "rsa: expected " HASHES ", \"pss\", and \"digest\" if `over` gives one"
                            : "ecdsa: expected \"P-256\", \"P-384\" or \"secp256k1\", " HASHES
                              ", and \"raw\", \"recoverable\" or \"recoverable-27\" in place of DER",
                     word);
    }
    const char *conflict = find_conflict(form, lua_getfield(r->L, table, "into") == LUA_TTABLE);
    lua_pop(r->L, 1);
    if (conflict && !r->code)
        tc_read_fail(r, tc_protocol_key(file, "").text, "%s", conflict);
}
