/* The member `unread` of result.json, which reference/manual/keys/result.md describes. */
#ifndef TC_RECORD_UNREAD_H
#define TC_RECORD_UNREAD_H

#include "oracles/facts/unread.h"

struct json_t;

/* A new reference; NULL if out of memory. */
struct json_t *tc_unread_json(const struct tc_unread_account *account);

#endif
