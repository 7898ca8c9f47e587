/* The file of a capture, a pcap with nanosecond timestamps and raw IPv4, including the handling of a size limit and of
 * a full disk. Not thread-safe: only the capture's writer thread calls it. Private to the capture files. */
#ifndef TC_CAPTURE_FILE_H
#define TC_CAPTURE_FILE_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_capture_file;

/* Opens the file for writing and truncates it; it holds at most `bytes_max` bytes. The caller closes it. TC_EMEMORY;
 * TC_EIO with the path and the reason. */
int tc_capture_file_open(const char *path, uint64_t bytes_max, struct tc_capture_file **out, struct tc_error *err);

/* Appends one packet, buffered. TC_ELIMIT: the size limit is reached; TC_EIO: the disk is full or nearly full, or
 * writing failed (tc_capture_file_reason). Do not append anything after an error. */
int tc_capture_file_put(struct tc_capture_file *f, uint64_t time_ns, struct tc_slice packet);

/* Writes the buffer to the file; does nothing if it is empty, or after an error. TC_EIO as above. */
int tc_capture_file_flush(struct tc_capture_file *f);

/* After TC_EIO, if the disk is full: truncates the file to less than half, at a packet's end, because the run's other
 * files are more important. Returns the number of packets removed; 0 if writing failed for another reason, or
 * truncation failed. */
uint64_t tc_capture_file_give_way(struct tc_capture_file *f);

/* The errno of the failed write; 0: none. */
int tc_capture_file_reason(const struct tc_capture_file *f);
bool tc_capture_file_is_disk_full(const struct tc_capture_file *f);

/* Writes the buffer, closes and frees; `f` may be NULL. */
void tc_capture_file_close(struct tc_capture_file *f);

#endif
