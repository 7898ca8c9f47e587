#include "codec.h"

#include <string.h>

bool tc_codec_names(const char *full, const char *name)
{
    const size_t full_len = strlen(full), len = strlen(name);
    if (len == 0 || len > full_len || strcmp(full + full_len - len, name) != 0)
        return false;
    return len == full_len || full[full_len - len - 1] == '.' || full[full_len - len - 1] == ':';
}
