/* The capture world: shared by the files capture*.c and watch.c. run->world_state is a struct tc_checking. */
#ifndef TC_RUN_CAPTURE_INTERNAL_H
#define TC_RUN_CAPTURE_INTERNAL_H

#include "internal.h"

#include "proxy/nodes/start/places.h"
#include "proxy/worlds/capture/read.h"
#include "reports/record/stream.h"

/* The observations of the captured run are read by two streams. Facts of the run itself (faulty nodes, phases,
 * processes) apply at their time, lines of the nodes' output after a slack. */
struct tc_checking_source {
    struct tc_record_stream *stream;
    struct tc_observation next; /* if has_next */
    bool has_next;
    bool lines; /* reads the lines of the nodes; false: the facts of the run */
};

struct tc_checking {
    struct tc_run *run;
    struct tc_capture_world *world;
    struct tc_capture_counts counts;
    struct tc_checking_source sources[2]; /* facts, lines */
    uint32_t kinds;                       /* bits of enum tc_observation_kind that the observations contain */
    bool placed;                          /* offset_ns is set */
    int64_t offset_ns;                    /* added to run time, gives capture time */
    int64_t shift_ns;                     /* part of offset_ns by which the capture's clock is ahead; 0: negligible */
    uint64_t dropped;                     /* packets that the kernel dropped */
    uint64_t seen_ns;                     /* capture time of the cluster's last packet */
    uint64_t left_out;                    /* lines of nodes after seen_ns, not judged */
    bool is_short;                        /* replicas went on after seen_ns: the capture ended before the run */
    struct tc_places places;
    struct tc_error refused; /* a mistake in the cluster file, which ends the run; code 0: none */
    char hidden[160];        /* reason why messages are missing in the capture; "": none are */
    struct {
        enum tc_note_kind kind;
        char text[256];
    } notes[TC_NOTE_KINDS]; /* at most one of each kind */
    size_t note_count;
};

/* capture_clock.c: sets shift_ns by reading the start of the capture, if it is a regular file. Errors as
 * tc_capture_read and tc_record_stream_next. */
int tc_run_check_clock(struct tc_checking *c, struct tc_error *err);

/* capture_notes.c: prints the first lines; the world's `describe_partial` and `add_notes`. */
void tc_run_check_show(const struct tc_run *run);
const char *tc_run_check_partial(const struct tc_run *run, char text[static TC_RUN_PARTIAL_MAX]);
void tc_run_check_notes(const struct tc_run *run, struct tc_run_info *info);

/* watch.c: passes the interface's packets to `take` until the time is up or a signal arrives. `dropped`: packets that
 * the kernel dropped. Errors as tc_capture_live_open. */
int tc_run_watch(struct tc_run *run, tc_capture_segment_fn *take, void *world, struct tc_capture_counts *counts,
                 uint64_t *dropped, struct tc_error *err);

#endif
