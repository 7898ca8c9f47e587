/* Captures packets on an interface passively, through libpcap. */
#ifndef TC_CAPTURE_LIVE_H
#define TC_CAPTURE_LIVE_H

#include "read.h"

struct tc_capture_live;

/* Opens the interface ("any": all of them). TC_EPERMISSION: capturing is not permitted, with instructions; TC_EUSAGE:
 * no such interface, or an unsupported link type; TC_EIO. */
int tc_capture_live_open(const char *interface, struct tc_capture_live **out, struct tc_error *err);
void tc_capture_live_close(struct tc_capture_live *live);

/* Waits at most wait_ms milliseconds for packets and passes those available (a bounded number) to the reader. Returns
 * 0, the reader's result, or TC_EIO if the interface disappeared. */
int tc_capture_live_turn(struct tc_capture_live *live, struct tc_capture_reader *reader, int wait_ms,
                         struct tc_error *err);

/* Packets that the kernel has dropped so far for lack of buffer space. */
uint64_t tc_capture_live_dropped(struct tc_capture_live *live);

#endif
