/* Arbitrary bytes as a configuration file with keys. A field that is listed can be found. */
#include "proxy/wire/keys/fields.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIELD_SIZE 512

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void keep_field(void *self, const char *field)
{
    snprintf(self, FIELD_SIZE, "%s", field);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char field[FIELD_SIZE] = "";
    struct tc_error err = {0};
    size_t len;
    uint8_t *value = malloc(size + 1);
    if (!value)
        return 0;
    tc_key_fields_each(data, size, keep_field, field);
    const int rc = tc_key_field_read((struct tc_slice){data, size}, field, value, &len, &err);
    if (rc == 0 ? len > size : field[0] && strstr(err.text, "found no such field"))
        abort();
    free(value);
    return 0;
}
