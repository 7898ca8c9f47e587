/* Notes about a capture for the terminal and the report: its source, and what is missing in it. */
#include "capture_internal.h"
#include "oracles/facts/text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

void tc_run_check_show(const struct tc_run *run)
{
    const struct tc_check *check = run->request->check;
    if (run->request->quiet)
        return;
    printf("capture   %s%s\n", check->capture ? check->capture : "live, from ", check->capture ? "" : check->interface);
    printf("cluster   %s, %u replicas (f=%u), %s\n", run->session.protocol->name,
           tc_cluster_voters(&run->session.cluster), run->session.cluster.f, run->scenario->cluster.path);
    if (check->observations)
        printf("observed  %s\n", check->observations);
    fflush(stdout);
}

__attribute__((format(printf, 3, 4))) static void add_note(struct tc_checking *c, enum tc_note_kind kind,
                                                           const char *format, ...)
{
    va_list values;
    assert(c->note_count < sizeof c->notes / sizeof *c->notes);
    c->notes[c->note_count].kind = kind;
    va_start(values, format);
    vsnprintf(c->notes[c->note_count++].text, sizeof c->notes[0].text, format, values);
    va_end(values);
}

/* Adds a note for each thing that the oracles lacked. */
static void note_gaps(const struct tc_run *run)
{
    struct tc_checking *c = run->world_state;
    const struct tc_capture_counts *read = &c->counts;
    const struct tc_capture_world_counts *seen = tc_capture_world_counts(c->world);
    const struct tc_engine_stats *stats = tc_engine_stats(run->session.engine);
    if (stats->spliced && run->nodes.driver->identities)
        add_note(
            c, TC_NOTE_CAPTURE_ENCRYPTED,
            "the links of %s are encrypted and cannot be read without the keys of each connection: judge instead the "
            "trace.pcap that turncoat writes, which contains the frames in plaintext",
            run->session.protocol->name);
    if (read->ended_early)
        add_note(c, TC_NOTE_CAPTURE_CUT, "the capture ends in the middle: %s", read->damage);
    if (read->cut || read->gaps || read->over || read->damaged)
        add_note(c, TC_NOTE_CAPTURE_GAPS,
                 "missing in the capture: %" PRIu64 " gaps in streams; %" PRIu64
                 " packets cut short (snap length), %" PRIu64 " damaged, %" PRIu64
                 " of more streams than can be followed",
                 read->gaps, read->cut, read->damaged, read->over);
    if (read->late)
        add_note(c, TC_NOTE_CAPTURE_REORDERED,
                 "%" PRIu64
                 " packets come after later ones or after their own acknowledgement, as in merged captures of several "
                 "machines: it is unknown what a replica had received when it sent a message",
                 read->late);
    if (c->dropped)
        add_note(c, TC_NOTE_CAPTURE_DROPPED,
                 "the kernel dropped %" PRIu64 " packets: this machine is too slow to watch all of them", c->dropped);
    if (seen->middle_streams)
        add_note(c, TC_NOTE_CAPTURE_LATE,
                 "%" PRIu64 " streams began before the capture: their earlier messages are unknown",
                 seen->middle_streams);
    if (c->sources[0].stream && !tc_record_stream_ended(c->sources[0].stream))
        add_note(c, TC_NOTE_RECORD_CUT, "%s ends before its run did: later faults and executions are unknown",
                 c->run->request->check->observations);
    if (seen->streams == 0)
        add_note(c, TC_NOTE_CAPTURE_FOREIGN, "no stream goes to an address of %s: is it the cluster that was captured?",
                 run->scenario->cluster.path);
}

const char *tc_run_check_partial(const struct tc_run *run, char text[static TC_RUN_PARTIAL_MAX])
{
    const struct tc_checking *c = run->world_state;
    struct tc_text t = tc_text_begin(text, TC_RUN_PARTIAL_MAX);
    note_gaps(run);
    tc_text_add(&t, "%s",
                c->note_count > 0 ? c->notes[0].text
                : c->is_short     ? "the capture ends before its run"
                                  : c->hidden);
    return *text ? text : NULL;
}

void tc_run_check_notes(const struct tc_run *run, struct tc_run_info *info)
{
    struct tc_checking *c = run->world_state;
    const struct tc_capture_counts *read = &c->counts;
    const struct tc_capture_world_counts *seen = tc_capture_world_counts(c->world);
    const struct tc_engine_stats *stats = tc_engine_stats(run->session.engine);
    add_note(c, TC_NOTE_CAPTURE_READ,
             "read %" PRIu64 " packets: %" PRIu64 " streams of the cluster (%s), %" PRIu64 " of others, %" PRIu64
             " packets without TCP",
             read->packets, seen->streams, seen->proxied ? "both legs of a proxy" : "no proxy in between",
             seen->foreign_streams, read->not_tcp);
    if (stats->undecodable || stats->spliced)
        add_note(c, TC_NOTE_CAPTURE_UNDECODED,
                 "of %" PRIu64 " messages %" PRIu64 " could not be decoded, and %" PRIu64
                 " streams could not be split into messages",
                 stats->messages, stats->undecodable, stats->spliced);
    if (c->shift_ns)
        add_note(c, TC_NOTE_CLOCK_SHIFT,
                 "the capture's clock is %.1f ms ahead of the run's, as the nodes' lines and messages show: its times "
                 "were corrected",
                 (double)c->shift_ns / 1e6);
    if (c->left_out)
        add_note(c, TC_NOTE_RECORD_LATE, "%" PRIu64 " lines of nodes after the cluster's last packet were skipped",
                 c->left_out);
    for (size_t i = 0; i < c->note_count; i++)
        tc_run_note(info, c->notes[i].kind, c->notes[i].text);
}
