/* Reads the kind of a signature: scheme, curve, hash and form. */
#include "protocol_read.h"

#include <stdio.h>
#include <string.h>

void tc_protocol_scheme(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_signature_form *form)
{
    static const char *const curves[] = {"P-256", "secp256k1"};
    static const char *const hashes[] = {"sha256", "sha512", "none"};
    static const enum tc_signature_hash hash_of[] = {TC_SIGNATURE_SHA256, TC_SIGNATURE_SHA512, TC_SIGNATURE_DIGEST};
    char made[16] = "", word[32];
    tc_read_string(r, table, "", "made", made, sizeof made);
    *form = (struct tc_signature_form){.scheme = TC_SIGNATURE_ED25519, .peer = TC_NODE_NONE};
    if (strcmp(made, "hmac") == 0)
        form->scheme = TC_SIGNATURE_HMAC;
    if (strcmp(made, "ecdsa") != 0)
        return;
    form->scheme = TC_SIGNATURE_P256;
    for (int i = 1; i <= 4 && !r->code; i++) {
        lua_rawgeti(r->L, table, i);
        snprintf(word, sizeof word, "%s", lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : "");
        lua_pop(r->L, 1);
        bool known = !word[0] || strcmp(word, curves[0]) == 0;
        for (int k = 0; k < 3; k++)
            if (strcmp(word, hashes[k]) == 0) {
                form->hash = hash_of[k];
                known = true;
            }
        if (strcmp(word, curves[1]) == 0)
            form->scheme = TC_SIGNATURE_SECP256K1;
        else if (strcmp(word, "raw") == 0)
            form->is_raw = true;
        else if (!known)
            tc_read_fail(r, tc_protocol_key(file, "").text,
                         "ecdsa: expected \"P-256\" or \"secp256k1\", \"sha256\", \"sha512\" or \"none\", "
                         "and \"raw\" for r and s without DER; found \"%s\"",
                         word);
    }
}
