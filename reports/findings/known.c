/* The set of known identities of this process. */
#include "known.h"

#include "reports/json.h"
#include "reports/out.h"

#include <string.h>

#define FILE_BYTES_MAX ((size_t)4 << 20)

static json_t *identities; /* as the keys of an object */
static const char *given_path;

void tc_known_set_path(const char *path)
{
    given_path = path;
}

const char *tc_known_path(void)
{
    return given_path;
}

void tc_known_add(const char *id)
{
    if (!identities)
        identities = json_object();
    json_object_set_new_nocheck(identities, id, json_null());
}

void tc_known_reset(void)
{
    json_decref(identities);
    identities = NULL;
    given_path = NULL;
}

json_t *tc_known_get_all(void)
{
    return identities;
}

bool tc_known_has(const char *id)
{
    return json_object_get(identities, id) != NULL;
}

int tc_known_read(const char *path, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    const int status = tc_buf_load(&text, path, FILE_BYTES_MAX, err);
    for (char *rest = text.data; status == 0 && rest;) {
        const char *id = strsep(&rest, "\r\n");
        if (*id)
            tc_known_add(id);
    }
    return status;
}
