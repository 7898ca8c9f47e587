/* An arbitrary Compose file, with the .env that follows its first form feed, is loaded or refused with a reason of its
 * own: no error of Lua escapes from the reader. */
#include "lua/host/config/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_part(const char *path, const uint8_t *data, size_t size)
{
    FILE *file = fopen(path, "wb");
    if (!file || fwrite(data, 1, size, file) != size || fclose(file) != 0)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_cluster_spec cluster;
    struct tc_error err = {0};
    char folder[] = "/tmp/tc-fuzz-XXXXXX", yaml[64], variables[64];
    const uint8_t *feed = memchr(data, '\f', size);
    const size_t len = feed ? (size_t)(feed - data) : size;
    if (!mkdtemp(folder))
        abort();
    snprintf(yaml, sizeof yaml, "%s/compose.yaml", folder);
    snprintf(variables, sizeof variables, "%s/.env", folder);
    write_part(yaml, data, len);
    write_part(variables, data + len, size - len);
    const int status = tc_cluster_load(TC_SOURCE_LUA_DIR, yaml, &cluster, &err);
    unlink(yaml);
    unlink(variables);
    rmdir(folder);
    if (status != 0 && (!err.text[0] || strncmp(err.text, "compose/", strlen("compose/")) == 0))
        abort();
    return 0;
}
