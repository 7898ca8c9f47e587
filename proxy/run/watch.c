/* `turncoat watch`: captures packets of an interface until the time is up or a signal arrives. */
#include "capture_internal.h"
#include "proxy/worlds/capture/live.h"
#include "reports/screen.h"

#include <stdio.h>
#include <time.h>

#define TURN_MS     100
#define PROGRESS_NS UINT64_C(250000000)

/* The world's time is that of its last packet, and stands still in a silent cluster. */
static uint64_t get_present_ns(const struct tc_run *run, const struct tc_capture_counts *counts)
{
    const uint64_t last_ns = run->world->now_ns(run), wall_ns = tc_clock_ns(CLOCK_REALTIME);
    return counts->packets > 0 && wall_ns > counts->first_ns + last_ns ? wall_ns - counts->first_ns : last_ns;
}

static int watch_interface(struct tc_run *run, struct tc_capture_live *live, struct tc_capture_reader *reader,
                           const struct tc_capture_counts *counts, struct tc_error *err)
{
    const struct tc_sink sink = tc_run_sink(run);
    uint64_t duration_ns = run->request->check->duration_ns, began_ns = tc_clock_ns(CLOCK_MONOTONIC),
             shown_ns = began_ns;
    int result = 0;
    while (result == 0 && !tc_run_is_interrupted(NULL) && tc_screen_is_read()) { /* nothing else may end the run */
        uint64_t now_ns = tc_clock_ns(CLOCK_MONOTONIC);
        if (now_ns - began_ns >= duration_ns)
            break;
        if (now_ns - shown_ns >= PROGRESS_NS) {
            shown_ns = now_ns;
            sink.progress(sink.self, get_present_ns(run, counts));
        }
        result = tc_capture_live_turn(live, reader, TURN_MS, err);
    }
    return result == 0 ? tc_capture_reader_finish(reader) : result;
}

int tc_run_watch(struct tc_run *run, tc_capture_segment_fn *take, void *world, struct tc_capture_counts *counts,
                 uint64_t *dropped, struct tc_error *err)
{
    struct tc_capture_live *live;
    int result = tc_capture_live_open(run->request->check->interface, &live, err);
    if (result < 0)
        return result;
    struct tc_capture_reader *reader = tc_capture_reader_new(take, world, counts);
    if (reader && !run->request->quiet) {
        const uint64_t duration_ns = run->request->check->duration_ns;
        if (duration_ns == TC_NEVER_NS)
            printf("watching  until interrupted\n");
        else
            printf("watching  for %.1f s, or until interrupted\n", (double)duration_ns / 1e9);
        fflush(stdout);
    }
    result = reader ? watch_interface(run, live, reader, counts, err)
                    : tc_error_set(err, TC_EMEMORY, "no memory to follow streams");
    *dropped = tc_capture_live_dropped(live);
    tc_capture_reader_free(reader);
    tc_capture_live_close(live);
    return result;
}
