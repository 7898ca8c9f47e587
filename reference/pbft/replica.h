/* The reference PBFT replica (Castro & Liskov, OSDI'99 and TOCS'02) with the interface of reference/replica/replica.h.
 *
 * A NEW-VIEW embeds a quorum q of view changes, each with a certificate of about 150·q bytes for every sequence number
 * prepared above the stable checkpoint, and must fit one frame (TC_FRAME_MAX): roughly q² · (checkpoint_interval +
 * pipeline_max) · 150 bytes. Checkpoint intervals of 128, 64 and 32 serve up to 16, 22 and 31 replicas. A NEW-VIEW that
 * is too large is not sent but reported as a complaint; such a cluster needs a smaller checkpoint interval to change
 * its view. */
#ifndef TC_PBFT_REPLICA_H
#define TC_PBFT_REPLICA_H

#include "reference/replica/bugs.h"
#include "reference/replica/replica.h"

extern const struct tc_replica_class tc_pbft_replica;

extern const struct tc_bug_row tc_pbft_bugs[]; /* as in tc_registry_row.bugs */

#endif
