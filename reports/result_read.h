/* Reads result.json with a type check. An editor may have turned a number into a text or removed it. The readers in
 * json.h would take it for 0, so it is an error here. */
#ifndef TC_RESULT_READ_H
#define TC_RESULT_READ_H

#include "json.h"
#include "proxy/base/formats.h"

/* DIR/result.json of any command, after tc_result_migrate. The caller releases it. NULL with the reason in err:
 * those of tc_json_load and tc_format_check, and TC_EMALFORMED for a member of another type than turncoat writes. */
json_t *tc_result_read(const char *dir, struct tc_error *err);

/* As tc_format_check, for the member `name` of any stored object. Without that member, it has format 1. */
int tc_json_check_format(const json_t *object, const char *name, enum tc_stored_format format, const char *place,
                         struct tc_error *err);

/* The type check for a result in memory; `path` names it in the error. 0 or TC_EMALFORMED. */
int tc_result_check(const json_t *result, const char *path, struct tc_error *err);

/* Adds to a result the members that older versions did not write, and renames the values that have changed. A finding's
 * cause that cannot be recovered is null. `result` may be NULL. */
void tc_result_migrate(json_t *result);

#endif
