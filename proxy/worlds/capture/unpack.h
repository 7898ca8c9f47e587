/* Reads captures compressed with gzip, as Wireshark and rotated files of tcpdump are. Private to the capture files. */
#ifndef TC_CAPTURE_UNPACK_H
#define TC_CAPTURE_UNPACK_H

#include "proxy/base/types.h"

#include <stdio.h>

/* Returns the file itself, or a stream that decompresses it and closes it when it is closed. NULL if out of memory:
 * `file` is then closed. Data that are truncated, damaged or decompress to bytes_max or more end early, with the reason
 * in *damage (otherwise NULL); `damage` must live as long as the file. */
FILE *tc_capture_unpack(FILE *file, uint64_t bytes_max, const char **damage);

#endif
