#include "advice.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

static const struct tc_advice findings[] = {
#define TC_ADVICE(...) {__VA_ARGS__},
#define TC_CLAIM_ADVICE(...)
#include "advice.def"
#undef TC_ADVICE
#undef TC_CLAIM_ADVICE
};

static const struct tc_claim_advice claims[] = {
#define TC_ADVICE(...)
#define TC_CLAIM_ADVICE(...) {__VA_ARGS__},
#include "advice.def"
#undef TC_ADVICE
#undef TC_CLAIM_ADVICE
};

static bool has_key(const char *keys, const char *key)
{
    while (key && *keys) {
        const size_t len = strcspn(keys, " ");
        if (strlen(key) == len && memcmp(keys, key, len) == 0)
            return true;
        keys += len + (keys[len] == ' ');
    }
    return false;
}

const struct tc_advice *tc_advice_at(size_t index)
{
    return index < sizeof findings / sizeof *findings ? &findings[index] : NULL;
}

const struct tc_advice *tc_advice_find(const char *oracle, const char *rule, const char *cause)
{
    const struct tc_advice *found = &findings[0], *advice;
    assert(!*found->oracle);
    if (cause && strcmp(cause, "extends") == 0) /* the same check is missing, whichever step shows it */
        rule = cause;
    for (size_t i = 0; (advice = tc_advice_at(i)); i++) {
        if (strcmp(advice->oracle, oracle) != 0)
            continue;
        if (has_key(advice->keys, rule))
            return advice;
        if (!*advice->keys || has_key(advice->keys, cause))
            found = advice;
    }
    return found;
}

const struct tc_claim_advice *tc_claim_advice_at(size_t index)
{
    return index < sizeof claims / sizeof *claims ? &claims[index] : NULL;
}

const struct tc_claim_advice *tc_claim_advice_find(const char *claim, const char *cause)
{
    const struct tc_claim_advice *found = &claims[0], *advice;
    assert(!*found->claim);
    for (size_t i = 0; (advice = tc_claim_advice_at(i)); i++)
        if (strcmp(advice->claim, claim) == 0 && (!*advice->keys || has_key(advice->keys, cause)))
            found = advice;
    return found;
}
