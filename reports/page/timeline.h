/* The section "Timeline" of report.html: a lane for each replica, the sequence diagram, and the replicas' log lines.
 * timeline.c writes the section, timeline_lanes.c its lanes, timeline_logs.c reads the logs.
 */
#ifndef TC_TIMELINE_H
#define TC_TIMELINE_H

#include "reports/document/document.h"
#include "sequence.h"

/* Adds the section with its styles and its script. `dir` is the run directory, for the logs. */
void tc_timeline_add(struct tc_doc *root, const char *dir, const struct tc_sequence *s);

/* ---- between the files ---- */

/* The time at the left edge of the lanes. They leave out the time in which the replicas were only starting. */
uint64_t tc_timeline_begin_ns(const struct tc_sequence *s);
/* The lanes with their names, last sequence numbers and legend. */
void tc_timeline_add_lanes(const struct tc_sequence *s, struct tc_buf *out);

/* Lines from the log of one replica. */
struct tc_timeline_log {
    bool exists;
    struct tc_buf lines; /* each is "TIME_NS\tHTML\n", by time; the time of a line that has none is 0 */
};

/* Reads parts of DIR/logs/node-N.log for each replica: those near the events and the focus first, then the rest, until
 * about bytes_max are read in all. Logs that cannot be read have no lines. The caller frees the lines. */
void tc_timeline_read_logs(const char *dir, const struct tc_sequence *s, size_t bytes_max,
                           struct tc_timeline_log logs[static TC_REPLICAS_MAX]);

#endif
