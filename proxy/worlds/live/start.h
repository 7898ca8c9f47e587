/* The start of a run, while its replicas get ready. */
#ifndef TC_LIVE_START_H
#define TC_LIVE_START_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tc_live;

/* Takes over a pipe with the output of a process that was started before tc_live_open. */
void tc_live_start_add_output(struct tc_live *live, uint16_t node, int fd);

/* The replica has its port for UDP: that it refuses connections is no error. */
void tc_live_start_mark_udp(struct tc_live *live, uint16_t node);

/* ---- for this folder ---- */

/* True if connections may be accepted. Those of replicas that start wait in the kernel for TC_LIVE_HELD_NS; where the
 * first slot is attacked, until the attack has begun. */
bool tc_live_start_may_accept(const struct tc_live *live);

/* True while the first slot is to be attacked and the attack has not begun. Datagrams wait in the kernel meanwhile. */
bool tc_live_start_awaits_attack(const struct tc_live *live);

/* The part of a process's output that tells why it failed. Changes `text`, which has room for `len` bytes and a NUL. */
const char *tc_live_start_reason(char *text, size_t len);

/* phase.c: begins the attack although a replica is not ready. Its time runs from when all are. */
void tc_live_phase_attack_early(struct tc_live *live);

#endif
