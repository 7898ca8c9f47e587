#include "recorder_parts.h"
#include "window_parts.h"

#include "line.h"
#include "proxy/base/files/files.h"
#include "proxy/base/formats.h"
#include "proxy/base/random.h"
#include "reports/json.h"
#include "reports/story/disk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define HALT_CHECK_NS UINT64_C(100000000) /* between two searches for a finding that is no violation */
#define DIR_MAX       448                 /* bytes of a run directory's path, which leaves room for the names in it */
#define FINDINGS_KEPT 1u                  /* findings kept for each oracle if the disk has no room for all */

void tc_recorder_note_error(struct tc_recorder *r, const struct tc_error *err)
{
    if (r->first_error.code == 0 && err->code != 0)
        r->first_error = *err;
}

bool tc_recorder_is_repair(int verb)
{
    return verb == TC_HEAL || verb == TC_RESUME || verb == TC_RESTART || verb == TC_REPAIR || verb == TC_BACK_UP ||
           verb == TC_WATCH_WRITES;
}

static time_t fixed_date;

void tc_recorder_fix_date(int64_t seconds)
{
    fixed_date = (time_t)seconds;
}

static time_t store_start_time(struct tc_recorder *r)
{
    const time_t now = fixed_date ? fixed_date : time(NULL);
    struct tm utc;
    gmtime_r(&now, &utc);
    strftime(r->started, sizeof r->started, "%Y-%m-%dT%H:%M:%SZ", &utc);
    return now;
}

static int open_logs(struct tc_recorder *r, struct tc_error *err)
{
    static const char *const folders[] = {"plots", "evidence", "logs", "nodes"};
    char path[600];
    int rc = 0;
    for (size_t i = 0; i < sizeof folders / sizeof *folders && rc == 0; i++) {
        snprintf(path, sizeof path, "%s/%s", r->dir, folders[i]);
        rc = tc_files_make_path(path, err);
    }
    if (rc == 0) {
        snprintf(path, sizeof path, "%s/decisions.jsonl", r->dir);
        rc = tc_out_open(&r->decisions, path, err);
    }
    if (rc == 0) {
        snprintf(path, sizeof path, "%s/observations.jsonl", r->dir);
        rc = tc_out_open(&r->observations, path, err);
    }
    if (rc == 0) {
        tc_buf_format(&r->line, "{\"t\":0,\"e\":\"format\",\"format\":%d}\n", tc_format_number(TC_FORMAT_OBSERVATIONS));
        tc_out_write(&r->observations, tc_buf_get(&r->line), r->line.len);
    }
    return rc;
}

static struct tc_recorder *recorder_new(struct tc_error *err)
{
    struct tc_recorder *r = calloc(1, sizeof *r);
    if (r) {
        r->window = tc_window_new();
        r->lanes = tc_lanes_new();
    }
    if (r && r->window && r->lanes)
        return r;
    tc_recorder_free(r);
    tc_error_set(err, TC_EMEMORY, "no memory for the recorder");
    return NULL;
}

static int make_named(const char *out_dir, const char *name, time_t now, uint64_t seed, char path[static 512],
                      struct tc_error *err)
{
    char safe[TC_NAME_MAX], parent[512];
    tc_out_safe_name(name, safe, sizeof safe);
    if ((size_t)snprintf(parent, sizeof parent, "%s/%s", out_dir, safe) >= sizeof parent)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", out_dir);
    return tc_out_new_directory(parent, now, seed, "", path, DIR_MAX, err);
}

int tc_recorder_directory(const char *out_dir, const char *name, uint64_t seed, char path[static 512],
                          struct tc_error *err)
{
    return make_named(out_dir, name, fixed_date ? fixed_date : time(NULL), seed, path, err);
}

void tc_recorder_discard(struct tc_recorder *r)
{
    if (!r || !r->made)
        return;
    r->made = false;
    tc_out_close(&r->decisions, NULL);
    tc_out_close(&r->observations, NULL);
    (void)tc_files_remove(r->dir, NULL);
    tc_out_forget_directory(r->dir);
}

/* Completes the opening of a recorder; `rc` is the result of making its directory. */
static int finish_opening(struct tc_recorder *r, int rc, char path[static 512], struct tc_recorder **out,
                          struct tc_error *err)
{
    if (rc == 0)
        rc = open_logs(r, err);
    if (rc < 0) {
        tc_recorder_free(r);
        return rc;
    }
    snprintf(path, 512, "%s", r->dir);
    *out = r;
    return 0;
}

int tc_recorder_open(const char *out_dir, const char *name, uint64_t seed, char path[static 512],
                     struct tc_recorder **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_recorder *r = recorder_new(err);
    if (!r)
        return TC_EMEMORY;
    r->made = true;
    return finish_opening(r, make_named(out_dir, name, store_start_time(r), seed, r->dir, err), path, out, err);
}

int tc_recorder_open_at(const char *dir, char path[static 512], struct tc_recorder **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_recorder *r = recorder_new(err);
    if (!r)
        return TC_EMEMORY;
    int rc = strlen(dir) < DIR_MAX ? tc_files_claim(dir, err)
                                   : tc_error_set(err, TC_EUSAGE, "%s: the path is too long", dir);
    snprintf(r->dir, sizeof r->dir, "%s", dir);
    store_start_time(r);
    return finish_opening(r, rc, path, out, err);
}

/* One buffer is used for all lines. A line without memory is counted as lost, and the next line tries again. */
static void begin_line(struct tc_recorder *r)
{
    r->line.len = 0;
    r->line.failed = false;
}

static void write_line(struct tc_recorder *r, struct tc_out *out)
{
    if (r->line.failed)
        out->lost++;
    else
        tc_out_write(out, tc_buf_get(&r->line), r->line.len);
}

static void hash_line(struct tc_recorder *r)
{
    if (r->hashed)
        r->hash = tc_random_mix_bytes(r->hash, (struct tc_slice){(const uint8_t *)tc_buf_get(&r->line), r->line.len});
}

static void finish_line(struct tc_recorder *r, struct tc_out *out)
{
    hash_line(r);
    write_line(r, out);
}

static void hash_message(struct tc_recorder *r, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    r->hash = tc_random_mix(r->hash, o->time_ns);
    r->hash = tc_random_mix(r->hash, (uint64_t)m->from << 32 | (uint64_t)m->to << 16 | (uint64_t)o->message.sent << 1 |
                                         (uint64_t)o->message.delivered);
    r->hash = tc_random_mix_bytes(r->hash, m->frame);
}

void tc_recorder_set_protocol(struct tc_recorder *r, const struct tc_protocol *protocol)
{
    r->window->protocol = protocol;
}

void tc_recorder_wall(struct tc_recorder *r, uint64_t time_ns, uint64_t wall_ns)
{
    if (!r)
        return;
    begin_line(r);
    tc_buf_format(&r->line, "{\"t\":%llu,\"e\":\"wall\",\"ns\":%llu}\n", (unsigned long long)time_ns,
                  (unsigned long long)wall_ns);
    finish_line(r, &r->observations);
    tc_out_flush(&r->observations);
}

void tc_recorder_observe(struct tc_recorder *r, const struct tc_observation *o)
{
    if (!r)
        return;
    tc_window_observe(r->window, o);
    tc_lanes_observe(r->lanes, o);
    if (o->time_ns >= r->halt_check_ns) {
        r->halt_check_ns = o->time_ns + HALT_CHECK_NS;
        tc_recorder_note_halt(r, false);
    }
    if (r->standing)
        tc_standing_observe(r->standing, o);
    if (o->kind == TC_OBS_MESSAGE) {
        if (r->hashed)
            hash_message(r, o);
        return;
    }
    r->observation_count++;
    if (o->kind == TC_OBS_DISK)
        tc_disk_add(&r->disk, o, r->finding_count > 0);
    tc_recorder_observe_script(r, o);
    r->complaint_count += o->kind == TC_OBS_COMPLAINT;
    if (o->kind == TC_OBS_FAULTS)
        r->signed_for = o->faults.signed_for;
    tc_members_seen_observe(&r->members, o);
    begin_line(r);
    tc_record_hashed_members(&r->line, o);
    hash_line(r);
    tc_record_unhashed_members(&r->line, o);
    write_line(r, &r->observations);
}

static void measure_delay(struct tc_recorder *r, const struct tc_decision *d)
{
    if (d->measured_ns == 0 || d->asked_ns == 0 || d->verb >= TC_VERB_COUNT)
        return;
    struct tc_recorder_delays **delays = &r->delays[d->verb];
    if (!*delays)
        *delays = calloc(1, sizeof **delays);
    if (!*delays)
        return;
    tc_histogram_add(&(*delays)->asked, d->asked_ns);
    tc_histogram_add(&(*delays)->measured, d->measured_ns);
    tc_histogram_add(&(*delays)->late, d->measured_ns > d->asked_ns ? d->measured_ns - d->asked_ns : 0);
}

static void write_before(struct tc_recorder *r)
{
    if (!r->extra.before)
        return;
    begin_line(r);
    r->extra.before(r->extra.self, &r->line);
    if (r->line.len > 0 || r->line.failed)
        finish_line(r, &r->decisions);
}

/* The lanes get the decision's line, because only that has the groups of a partition. */
static void add_action(struct tc_recorder *r)
{
    json_auto_t *line = json_loadb(tc_buf_get(&r->line), r->line.len, 0, NULL);
    tc_lanes_add_action(r->lanes, line);
}

void tc_recorder_decide(struct tc_recorder *r, const struct tc_decision *d)
{
    if (!r)
        return;
    r->decision_count++;
    tc_window_decide(r->window, d);
    measure_delay(r, d);
    write_before(r);
    begin_line(r);
    tc_record_decision(&r->line, r->window->protocol, d);
    if (r->extra.more && !r->line.failed) {
        r->line.len -= 2; /* drops the brace and the newline, which follow the added members */
        r->extra.more(r->extra.self, &r->line, d);
        tc_buf_add(&r->line, "}\n");
    }
    if (d->effective && tc_action_has(d->verb, TC_ON_MESSAGE))
        tc_lanes_count_fault(r->lanes, d->time_ns, d->from, d->to);
    else if (d->effective)
        add_action(r);
    finish_line(r, &r->decisions);
}

void tc_recorder_flush(struct tc_recorder *r)
{
    if (!r)
        return;
    tc_out_flush(&r->decisions);
    tc_out_flush(&r->observations);
}

void tc_recorder_extend(struct tc_recorder *r, const char *first_line, const struct tc_recorder_extra *extra)
{
    if (!r)
        return;
    tc_out_write(&r->decisions, first_line, strlen(first_line));
    tc_out_flush(&r->decisions); /* the file is useless without this line */
    if (!extra)
        return;
    r->extra = *extra;
    r->hashed = true;
}

struct tc_recorder_seen tc_recorder_seen(const struct tc_recorder *r)
{
    return r ? (struct tc_recorder_seen){r->hash, r->decision_count, r->observation_count}
             : (struct tc_recorder_seen){0};
}

void tc_recorder_end_decisions(struct tc_recorder *r, const char *last_line)
{
    if (!r)
        return;
    write_before(r);
    tc_out_write(&r->decisions, last_line, strlen(last_line));
}

void tc_recorder_mark(struct tc_recorder *r, uint64_t finding_count)
{
    if (!r || finding_count <= r->finding_count)
        return;
    r->finding_count = finding_count;
    tc_window_mark(r->window);
    tc_recorder_note_halt(r, true);
}

/* Writes messages.tsv and timeline.json. A run that passed keeps less. */
static void write_messages(struct tc_recorder *r, const struct tc_report_input *input, json_t *lanes)
{
    const bool has_passed = input->info->exit_code == 0 && r->finding_count == 0;
    const enum tc_window_detail detail = input->drop_logs ? TC_WINDOW_BRIEF
                                         : has_passed     ? TC_WINDOW_THINNED
                                                          : TC_WINDOW_ALL;
    struct tc_buf text = {0};
    struct tc_error err = {0};
    json_t *gaps = json_array();
    if (tc_window_table(r->window, detail, &text, gaps) < 0)
        tc_error_set(&err, TC_EMEMORY, "messages.tsv: no memory for it");
    else
        tc_out_file(r->dir, "messages.tsv", &text, &err);
    tc_recorder_note_error(r, &err);
    tc_buf_free(&text);
    tc_json_set(lanes, "gaps", gaps);
    char *compact = json_dumps(lanes, JSON_COMPACT);
    text.failed = !compact;
    tc_buf_format(&text, "%s\n", compact ? compact : "");
    tc_out_file(r->dir, "timeline.json", &text, &err);
    tc_recorder_note_error(r, &err);
    tc_buf_free(&text);
    free(compact);
}

/* Adds a note about files that were deleted to make room for the report. */
static void note_given_up(struct tc_recorder *r, unsigned had, struct tc_error *sent)
{
    char names[96];
    struct tc_error err = {0};
    const unsigned given_up = had & ~tc_out_spares(r->dir);
    if (given_up == 0)
        return;
    tc_out_spare_names(given_up, names);
    if (given_up == TC_OUT_CAPTURE &&
        r->first_error.code == 0) { /* neither the verdict nor another file depends on it */
        if (sent)
            snprintf(sent->text, sizeof sent->text, "the disk is full: deleted to make room for the report: %s", names);
        return;
    }
    if (r->first_error.code == 0)
        tc_error_set(&err, TC_EIO, "the disk is full: deleted to make room for the report: %s", names);
    else
        tc_error_set(&err, TC_EIO, "%.300s; the disk is full: deleted to make room for the report: %s",
                     r->first_error.text, names);
    r->first_error = err;
}

/* Writes result.json; if the disk has no room for all of it, only with the first findings. The deciding finding is a
 * member of its own. */
static void write_result(struct tc_recorder *r, struct tc_error *err)
{
    if (tc_json_save(r->dir, "result.json", r->result, err) != TC_EIO)
        return;
    const json_t *oracles = json_object_get(r->result, "oracles");
    for (size_t i = 0; i < json_array_size(oracles); i++) {
        json_t *oracle = json_array_get(oracles, i);
        json_t *findings = json_object_get(oracle, "findings");
        while (json_array_size(findings) > FINDINGS_KEPT)
            json_array_remove(findings, json_array_size(findings) - 1);
    }
    err->code = 0;
    tc_json_save(r->dir, "result.json", r->result, err);
}

/* Writes the last line, by which a reader distinguishes a complete file from a truncated one. */
static void end_observations(struct tc_recorder *r, uint64_t now_ns)
{
    begin_line(r);
    tc_buf_format(&r->line, "{\"t\":%llu,\"e\":\"end\"}\n", (unsigned long long)now_ns);
    finish_line(r, &r->observations);
}

static unsigned list_spares(const struct tc_recorder *r)
{
    return tc_out_spares(r->dir) | r->decisions.given_up | r->observations.given_up;
}

void tc_recorder_finish(struct tc_recorder *r, const struct tc_report_input *input)
{
    struct tc_error late = {0};
    end_observations(r, input->info->duration_ns);
    r->had = list_spares(r);
    tc_out_has_room(r->dir, "observations.jsonl", 2 * TC_OUT_BUFFER); /* for the bytes still in the buffers */
    tc_out_close(&r->decisions, &late);
    tc_recorder_note_error(r, &late);
    late.code = 0;
    tc_out_close(&r->observations, &late);
    tc_recorder_note_error(r, &late);
    json_t *lanes = tc_lanes_json(r->lanes);
    write_messages(r, input, lanes);
    tc_tables_write(r, input);
    r->had |= list_spares(r);
    json_decref(r->result);
    r->result = tc_result_build(r, input);
    if (r->result) {
        tc_recorder_add_story(r, lanes);
        tc_recorder_add_script(r, input->info);
    }
    json_decref(lanes);
    late.code = 0;
    if (r->result)
        write_result(r, &late);
    else
        tc_error_set(&late, TC_EMEMORY, "%s/result.json: no memory for it", r->dir);
    tc_recorder_note_error(r, &late);
    if (input->drop_logs && r->first_error.code == 0) {
        while (tc_out_make_room(r->dir, "messages.tsv")) /* deletes what is less important than that */
            continue;
        r->had = list_spares(r); /* they are not missing for want of room */
    }
}

int tc_recorder_outcome(struct tc_recorder *r, const struct tc_error *late, struct tc_error *err)
{
    tc_recorder_note_error(r, late);
    note_given_up(r, r->had, err);
    if (r->first_error.code != 0 && err)
        *err = r->first_error;
    return r->first_error.code != 0 ? TC_EIO : 0;
}

void tc_recorder_free(struct tc_recorder *r)
{
    if (!r)
        return;
    tc_out_close(&r->decisions, NULL);
    tc_out_close(&r->observations, NULL);
    tc_buf_free(&r->line);
    json_decref(r->result);
    tc_window_free(r->window);
    tc_lanes_free(r->lanes);
    tc_standing_free(r->standing);
    json_decref(r->halt);
    json_decref(r->disk);
    json_decref(r->tables);
    json_decref(r->reasons);
    tc_members_seen_free(r->members);
    for (size_t i = 0; i < TC_VERB_COUNT; i++)
        free(r->delays[i]);
    free(r);
}
