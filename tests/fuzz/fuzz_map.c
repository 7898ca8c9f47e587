/* Arbitrary bytes as a map of reactions. It is refused as a usage error, or can be written and read again. */
#define _GNU_SOURCE
#include "proxy/runner/sources/probe/map_file.h"

#include <stdlib.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[] = "/tmp/tc-fuzz-map-XXXXXX";
    json_t *cells = NULL, *again = NULL;
    const int fd = mkstemp(path);
    if (fd < 0 || write(fd, data, size) != (ssize_t)size || close(fd) != 0)
        abort();
    const int rc = tc_map_read(path, "pbft", 4, &cells, NULL);
    if (rc != 0 && rc != TC_EUSAGE)
        abort();
    if (rc == 0 && (tc_map_write(path, "pbft", 4, cells, NULL) != 0 || tc_map_read(path, "pbft", 4, &again, NULL) != 0))
        abort();
    if (json_array_size(cells) != json_array_size(again))
        abort();
    json_decref(cells);
    json_decref(again);
    unlink(path);
    return 0;
}
