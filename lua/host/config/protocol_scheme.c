/* Reads how messages are signed: scheme, curve, hash, form and fields. */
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

static void read_hmac(struct tc_reader *r, const struct tc_protocol_file *file, int table,
                      struct tc_signature_form *form)
{
    form->scheme = TC_SIGNATURE_HMAC;
    for (int i = 1; lua_rawgeti(r->L, table, i) == LUA_TSTRING; i++, lua_pop(r->L, 1)) {
        const char *word = lua_tostring(r->L, -1);
        if (strcmp(word, "text") == 0)
            form->secret = TC_SECRET_TEXT;
        else if (strcmp(word, "hex") == 0)
            form->secret = TC_SECRET_HEX;
        else if (strcmp(word, "base64") == 0)
            form->secret = TC_SECRET_BASE64;
        else if (strcmp(word, "sha256") != 0)
            tc_read_fail(
                r, tc_protocol_key(file, "").text,
                "hmac: expected \"sha256\", or the form of the secret: \"text\", \"hex\" or \"base64\"; found \"%s\"",
                word);
    }
    lua_pop(r->L, 1);
}

/* bls("G2", "TAG", { … }) */
static void read_bls(struct tc_reader *r, const struct tc_protocol_file *file, int table,
                     struct tc_signature_form *form)
{
    size_t len = 0;
    const char *group = lua_rawgeti(r->L, table, 1) == LUA_TSTRING ? lua_tostring(r->L, -1) : "";
    const char *tag = lua_rawgeti(r->L, table, 2) == LUA_TSTRING ? lua_tolstring(r->L, -1, &len) : "";
    form->scheme = TC_SIGNATURE_BLS;
    form->placement = strcmp(group, "G1") == 0 ? TC_BLS_IN_G1 : TC_BLS_IN_G2;
    snprintf(form->tag, sizeof form->tag, "%s", tag);
    if ((strcmp(group, "G1") != 0 && strcmp(group, "G2") != 0) || len == 0 || len != strlen(form->tag))
        tc_read_fail(
            r, tc_protocol_key(file, "").text,
            "bls: expected the group of the signatures, \"G1\" or \"G2\", and then a tag of 1 to %d characters, "
            "as in bls(\"G2\", \"BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_\", { … })",
            TC_BLS_TAG_MAX - 1);
    lua_pop(r->L, 2);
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
        read_hmac(r, file, table, form);
    if (strcmp(made, "bls") == 0)
        read_bls(r, file, table, form);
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

/* into = "signature", or { "sig.r", "sig.s" }. */
static void read_signature_fields(struct tc_reader *r, struct tc_protocol_file *file, int sign,
                                  struct tc_signing *signing)
{
    const bool is_pair = !r->code && lua_getfield(r->L, sign, "into") == LUA_TTABLE;
    const bool is_ecdsa = signing->form.scheme == TC_SIGNATURE_P256 || signing->form.scheme == TC_SIGNATURE_SECP256K1;
    struct tc_path *const fields[] = {&signing->into, &signing->into_s};
    const int into = lua_gettop(r->L);
    for (int i = 0; i <= (int)is_pair && !r->code; i++) {
        if (is_pair)
            lua_rawgeti(r->L, into, i + 1);
        if (lua_type(r->L, -1) != LUA_TSTRING || (is_pair && (!is_ecdsa || signing->in_text)))
            tc_read_fail(r, tc_protocol_key(file, "").text,
                         "sign: expected into = \"…\", the field that holds the signature, or of ecdsa "
                         "{ \"…\", \"…\" }, the fields of its two numbers");
        else
            tc_protocol_path(r, file, "into", lua_tostring(r->L, -1), fields[i]);
    }
    const bool has_digits = signing->numbers != TC_NUMBERS_BYTES;
    if (has_digits && (!is_ecdsa || signing->form.recovery || is_pair != (signing->numbers == TC_NUMBERS_DECIMAL)))
        tc_read_fail(r, tc_protocol_key(file, "").text,
                     "sign: expected ecdsa of \"P-256\" or \"secp256k1\", with one field in `into` for as = \"json\" "
                     "and two for \"decimal\"");
    signing->form.is_raw |= is_pair || has_digits;
    lua_settop(r->L, sign);
}

static bool read_ability(struct tc_reader *r, struct tc_protocol_file *file, int sign, const char *key, bool is_able)
{
    const int type = lua_getfield(r->L, sign, key);
    const bool is_set = lua_toboolean(r->L, -1);
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        tc_read_mistake(r, tc_protocol_key(file, key).text, "true or false", -1);
    lua_pop(r->L, 1);
    if (is_set && !is_able)
        tc_read_fail(r, tc_protocol_key(file, key).text, "sign: expected `%s` only in adapter { … }%s", key,
                     strcmp(key, "aggregate") == 0 ? " or bls(…)" : "");
    return is_set;
}

void tc_protocol_read_signing(struct tc_reader *r, struct tc_protocol_file *file, int sign, bool has_field,
                              struct tc_signing *signing)
{
    static const char *const forms[] = {"bytes", "hex", "base64", "decimal", "json"};
    int text = 0;
    *signing = (struct tc_signing){.given = true};
    signing->by_adapter = tc_protocol_is_adapter(r, sign);
    if (!signing->by_adapter)
        tc_protocol_scheme(r, file, sign, &signing->form);
    tc_protocol_term(r, file, sign, "over", &signing->over);
    tc_read_choice(r, sign, "sign", "as", forms, 5, &text);
    signing->in_text = text == 1 || text == 2;
    signing->numbers = text == 3 ? TC_NUMBERS_DECIMAL : text == 4 ? TC_NUMBERS_JSON : TC_NUMBERS_BYTES;
    signing->in_hex = text == 1;
    signing->fill = tc_protocol_entry(r, file, sign, "fill");
    if (has_field)
        read_signature_fields(r, file, sign, signing);
    signing->has_stranger = read_ability(r, file, sign, "stranger", signing->by_adapter);
    signing->is_aggregate =
        read_ability(r, file, sign, "aggregate", signing->by_adapter || signing->form.scheme == TC_SIGNATURE_BLS);
    if (signing->is_aggregate && signing->into.is_list)
        tc_read_fail(r, tc_protocol_key(file, "into").text,
                     "sign: expected one field for an aggregate signature, found a list");
    if (!r->code && signing->over.kind == TC_TERM_NONE)
        tc_read_fail(r, tc_protocol_key(file, "").text,
                     "sign: expected over = …, a field or a function that gives the signed bytes");
}

void tc_protocol_signing(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_signing *signing)
{
    static const char *const inner_keys[] = {"name", "by", "read", "write", "named"};
    const bool is_unsigned = lua_getfield(r->L, table, "sign") == LUA_TBOOLEAN && !lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
    if (is_unsigned) {
        *signing = (struct tc_signing){0};
        return;
    }
    if (!tc_read_table(r, table, "", "sign",
                       "ed25519 { … }, ecdsa { … }, rsa { … }, bls(…), hmac { … } or adapter { … }"))
        return;
    const int sign = lua_gettop(r->L);
    const size_t len = strlen(file->where);
    snprintf(file->where + len, sizeof file->where - len, "sign.");
    tc_protocol_keys(r, sign, "sign", "sign", TC_API_SIGN);
    for (size_t i = 0; i < sizeof inner_keys / sizeof *inner_keys; i++, lua_pop(r->L, 1))
        if (lua_getfield(r->L, sign, inner_keys[i]) != LUA_TNIL)
            tc_read_fail(r, tc_protocol_key(file, inner_keys[i]).text,
                         "sign: expected `%s` only in a signature of `inner`", inner_keys[i]);
    tc_protocol_read_signing(r, file, sign, true, signing);
    file->where[len] = '\0';
    lua_settop(r->L, sign - 1);
}
