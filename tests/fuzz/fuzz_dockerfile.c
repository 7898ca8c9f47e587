/* Arbitrary bytes as a Dockerfile. */
#include "proxy/nodes/images/internal.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *settings;
    struct tc_error err = {0};
    const int status = tc_dockerfile_read((struct tc_slice){data, size}, NULL, NULL, &settings, &err);
    assert(status == 0 ? json_is_array(json_object_get(settings, "Copies")) : err.text[0] != '\0');
    json_decref(settings);
    return 0;
}
