/* The plots of a sweep, by gnuplot. Each script contains its data. A picture has a line for each combination of the
 * variables that are neither its axis nor its panel's. */
#include "points.h"

#include "reports/out.h"
#include "reports/page/render.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define PICTURES_MAX 48
#define LINES_MAX    32 /* of a picture */
#define TICS_MAX     10
#define LOG_RATIO    30 /* of the greatest to the least value, from which on an axis is logarithmic */
#define LABELS_MAX   64
#define COLOURS      8

struct axis {
    const char *name;
    const json_t *about; /* the entry of "variables" or "measures" */
    bool is_measure, has_names, is_log;
    double least, most, scale;
};

struct picture {
    const json_t *result, *plot, *panel; /* panel: the value of the variable `by`; NULL without one */
    struct axis x, y;
    const json_t *lines[LINES_MAX]; /* the first point of each */
    size_t line_count;
    bool has_more_lines;
    double labelled[LABELS_MAX][2]; /* places of the points' labels, as shares of the axes */
    size_t label_count;
    struct tc_buf script, labels,
        marks[3]; /* coordinates of points that are violated, have another verdict, are bound */
};

/* Adds a string of gnuplot. Users' texts lose all that could end it or be expanded in it. */
static void add_quoted(struct tc_buf *out, const char *text)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, text);
    tc_buf_add(out, "'");
    for (const char *at = tc_buf_get(&line); *at; at++)
        tc_buf_bytes(out, strchr("'\"`\\@%#;", *at) ? "_" : at, 1);
    tc_buf_add(out, "'");
}

static const json_t *get_value(const json_t *point, const char *name)
{
    return json_object_get(json_object_get(point, "values"), name);
}

static size_t find_place(const json_t *variable, const json_t *point)
{
    const json_t *values = json_object_get(variable, "values"),
                 *own = get_value(point, tc_json_string(variable, "name"));
    size_t place = 0;
    while (place < json_array_size(values) && !json_equal(json_array_get(values, place), own))
        place++;
    return place;
}

/* `part` is "median", "least" or "most". NAN if it is unknown. */
static double get_coordinate(const struct axis *axis, const json_t *point, const char *part)
{
    const json_t *value = axis->is_measure
                              ? json_object_get(json_object_get(json_object_get(point, "measures"), axis->name), part)
                              : get_value(point, axis->name);
    return axis->has_names         ? (double)find_place(axis->about, point)
           : json_is_number(value) ? json_number_value(value) * axis->scale
                                   : (double)NAN;
}

static bool is_in_panel(const struct picture *p, const json_t *point)
{
    return !p->panel || json_equal(p->panel, get_value(point, tc_json_string(p->plot, "by")));
}

static void open_axis(const struct picture *p, const char *name, struct axis *axis)
{
    const json_t *measure = tc_json_find(json_object_get(p->result, "measures"), "label", name);
    *axis =
        (struct axis){.name = name,
                      .is_measure = measure,
                      .least = INFINITY,
                      .most = -INFINITY,
                      .scale = 1,
                      .about = measure ? measure : tc_json_find(json_object_get(p->result, "variables"), "name", name)};
    TC_JSON_EACH (item, json_object_get(axis->about, "values"))
        axis->has_names |= !json_is_number(item);
    TC_JSON_EACH (item, json_object_get(p->result, "points")) {
        axis->least = fmin(axis->least, is_in_panel(p, item) ? get_coordinate(axis, item, "least") : (double)NAN);
        axis->most = fmax(axis->most, is_in_panel(p, item) ? get_coordinate(axis, item, "most") : (double)NAN);
    }
    axis->is_log =
        !axis->has_names && axis->least > 0 && axis->most >= axis->least * (measure ? LOG_RATIO : LOG_RATIO / 2);
    if (tc_json_is(axis->about, "unit", "s") && axis->most < 2)
        axis->scale = 1e3;
    axis->least *= axis->scale;
    axis->most *= axis->scale;
}

/* Tics at the values of a variable, if they are few and far enough apart. */
static void add_value_tics(const struct axis *axis, struct tc_buf *out)
{
    const json_t *values = json_object_get(axis->about, "values");
    const double width = axis->is_log ? log(axis->most / axis->least) : axis->most - axis->least;
    for (size_t i = 1; i < json_array_size(values) && !axis->has_names; i++) {
        const double a = json_number_value(json_array_get(values, i - 1)),
                     b = json_number_value(json_array_get(values, i));
        if (i >= TICS_MAX || fabs(axis->is_log ? log(b / a) : (b - a) * axis->scale) < width / 25)
            return;
    }
    tc_buf_add(out, "set xtics (");
    TC_JSON_EACH (value, values) {
        TC_AUTO(tc_buf) text = {0};
        const double place = axis->has_names ? (double)value_at : json_number_value(value) * axis->scale;
        if (axis->has_names)
            tc_sweep_add_value(value, "", &text);
        else
            tc_buf_format(&text, "%.6g", place);
        tc_buf_add(out, value_at ? ", " : "");
        add_quoted(out, tc_buf_get(&text));
        tc_buf_format(out, " %.12g", place);
    }
    tc_buf_format(out, ")%s\n", axis->has_names && json_array_size(values) > 4 ? " rotate by 30 right" : "");
}

/* Tics at 1, 2 and 5 times the powers of ten. The powers alone may leave a short axis with one tic. */
static void add_short_log_tics(const struct axis *axis, char letter, struct tc_buf *out)
{
    static const double steps[] = {1, 2, 5};
    tc_buf_format(out, "set %ctics (", letter);
    for (int i = 0; i < 12; i++) {
        const int power = i / 3;
        tc_buf_format(out, "%s%.6e", i ? ", " : "", steps[i % 3] * pow(10, floor(log10(axis->least)) + power));
    }
    tc_buf_add(out, ")\n");
}

static void add_axis(const struct axis *axis, char letter, struct tc_buf *out)
{
    const char *unit = axis->scale > 1 ? "ms" : tc_json_string(axis->about, "unit");
    const double span = axis->most - axis->least, margin = span > 0 ? span / 16 : fmax(fabs(axis->most) / 16, 0.5);
    const double room = axis->is_measure && letter == 'x' ? 2 : 1; /* for the label of the last point */
    TC_AUTO(tc_buf) label = {0};
    if (axis->is_measure && !*tc_json_string(axis->about, "statistic"))
        tc_buf_format(&label, "%s %s", axis->name, tc_json_string(axis->about, "metric"));
    else
        tc_buf_add(&label, axis->name);
    if (*unit)
        tc_buf_format(&label, " (%s)", unit);
    tc_buf_format(out, "set format %c '%%.7g'\nset %clabel ", letter, letter);
    add_quoted(out, tc_buf_get(&label));
    if (axis->is_log)
        tc_buf_format(out, "\nset logscale %c\nset %crange [%.12g:%.12g]\n", letter, letter, axis->least / 1.3,
                      axis->most * 1.3 * room);
    else if (axis->is_measure && axis->least >= 0)
        tc_buf_format(out, "\nset %crange [%.12g:%.12g]\n", letter, axis->most > 0 ? -axis->most / 40 : -0.05,
                      axis->most > 0 ? axis->most * (1 + 0.08 * room) : 1);
    else
        tc_buf_format(out, "\nset %crange [%.12g:%.12g]\n", letter, axis->least - (axis->has_names ? 0.4 : margin),
                      axis->most + (axis->has_names ? 0.4 : margin));
    if (axis->is_log && axis->most < 200 * axis->least)
        add_short_log_tics(axis, letter, out);
    if (!axis->is_measure && axis->about)
        add_value_tics(axis, out);
}

/* Whether the variable tells lines apart. */
static bool is_of_lines(const struct picture *p, const json_t *variable)
{
    const char *name = tc_json_string(variable, "name");
    return strcmp(name, tc_json_string(p->plot, "along")) != 0 && strcmp(name, tc_json_string(p->plot, "by")) != 0 &&
           json_array_size(json_object_get(variable, "values")) > 1;
}

static bool is_same_line(const struct picture *p, const json_t *a, const json_t *b)
{
    TC_JSON_EACH (variable, json_object_get(p->result, "variables")) {
        const char *name = tc_json_string(variable, "name");
        if (is_of_lines(p, variable) && !json_equal(get_value(a, name), get_value(b, name)))
            return false;
    }
    return true;
}

static void find_lines(struct picture *p)
{
    TC_JSON_EACH (point, json_object_get(p->result, "points")) {
        size_t line = 0;
        while (line < p->line_count && !is_same_line(p, p->lines[line], point))
            line++;
        if (line < p->line_count || !is_in_panel(p, point))
            continue;
        p->has_more_lines |= line == LINES_MAX;
        if (line < LINES_MAX)
            p->lines[p->line_count++] = point;
    }
}

static bool is_bound(const struct axis *axis, const json_t *point)
{
    return tc_json_true(json_object_get(json_object_get(point, "measures"), axis->name), "processor_bound");
}

static double get_share(const struct axis *axis, double value)
{
    return axis->is_log ? log(value / axis->least) / log(axis->most / axis->least)
                        : value / fmax(fmax(fabs(axis->most), fabs(axis->least)), 1e-300);
}

/* Writes the value that the line runs along beside the point, unless another label is there. */
static void add_label(struct picture *p, const json_t *point, double x, double y, size_t colour)
{
    const char *along = tc_json_string(p->plot, "along");
    const json_t *variable = tc_json_find(json_object_get(p->result, "variables"), "name", along);
    const double across = get_share(&p->x, x), up = get_share(&p->y, y);
    TC_AUTO(tc_buf) text = {0};
    for (size_t i = 0; i < p->label_count; i++)
        if (i + 1 == LABELS_MAX || (fabs(p->labelled[i][0] - across) < 0.08 && fabs(p->labelled[i][1] - up) < 0.05))
            return;
    p->labelled[p->label_count][0] = across;
    p->labelled[p->label_count++][1] = up;
    tc_sweep_add_value(get_value(point, along), tc_json_string(variable, "unit"), &text);
    tc_buf_add(&p->labels, "set label ");
    add_quoted(&p->labels, tc_buf_get(&text));
    tc_buf_format(&p->labels, " at %.9g,%.9g offset 0.6,0.5 font ',11' textcolor lt %zu front\n", x, y, colour);
}

/* A row: x, y and their ranges. An unknown value interrupts the line. False if it is unknown. */
static bool add_point(struct picture *p, const json_t *point, size_t colour)
{
    const double x = get_coordinate(&p->x, point, "median"), y = get_coordinate(&p->y, point, "median");
    const char *verdict = tc_json_string(point, "verdict");
    if (isnan(x) || isnan(y)) {
        tc_buf_add(&p->script, "\n");
        return false;
    }
    tc_buf_format(&p->script, "%.9g\t%.9g\t%.9g\t%.9g\t%.9g\t%.9g\n", x, y, get_coordinate(&p->x, point, "least"),
                  get_coordinate(&p->x, point, "most"), get_coordinate(&p->y, point, "least"),
                  get_coordinate(&p->y, point, "most"));
    if (strcmp(verdict, "holds") != 0)
        tc_buf_format(&p->marks[strcmp(verdict, "violated") != 0 && strcmp(verdict, "beyond f") != 0], "%.9g\t%.9g\n",
                      x, y);
    if (is_bound(&p->x, point) || is_bound(&p->y, point))
        tc_buf_format(&p->marks[2], "%.9g\t%.9g\n", x, y);
    if (p->x.is_measure)
        add_label(p, point, x, y, colour);
    return true;
}

/* Adds the line's data to the script, and its part of the plot command. Its first variable gives the colour, the others
 * the dashes. Returns the length of its title. */
static size_t add_line(struct picture *p, size_t line, struct tc_buf *command)
{
    static const int shapes[] = {7, 5, 9, 13, 11};
    TC_AUTO(tc_buf) title = {0};
    size_t colours = 0, known = 0;
    TC_JSON_EACH (item, json_object_get(p->result, "variables")) {
        if (!is_of_lines(p, item))
            continue;
        colours = colours ? colours : json_array_size(json_object_get(item, "values"));
        tc_buf_format(&title, "%s%s=", title.len ? ", " : "", tc_json_string(item, "name"));
        tc_sweep_add_value(get_value(p->lines[line], tc_json_string(item, "name")), tc_json_string(item, "unit"),
                           &title);
    }
    colours = colours == 0 || colours > COLOURS ? COLOURS : colours;
    const size_t colour = line % colours + 1, dash = line / colours % 5, len = title.len;
    tc_buf_format(&p->script, "$line%zu << END\n", line);
    TC_JSON_EACH (item, json_object_get(p->result, "points"))
        known += is_in_panel(p, item) && is_same_line(p, p->lines[line], item) && add_point(p, item, colour);
    tc_buf_add(&p->script, "END\n");
    if (known > 0) {
        tc_buf_format(
            command,
            ", $line%zu with xyerrorbars lt %zu lw 1 ps 0 notitle, $line%zu with %s lt %zu dt %zu pt %d title ", line,
            colour, line, p->x.has_names ? "points" : "linespoints", colour, dash + 1, shapes[line % 5]);
        add_quoted(command, tc_buf_get(&title));
    }
    return len;
}

static int draw_picture(struct picture *p, const char *dir, const char *name, struct tc_error *err)
{
    static const char *const marks[] = {"pt 2 ps 2 lw 2.5 lc rgb '#b3261e' title 'violated'",
                                        "pt 6 ps 2 lw 1.5 lc rgb '#8f5b00' title 'other verdict'",
                                        "pt 4 ps 2.3 lw 1 lc rgb '#69727c' title 'processor-bound'"};
    TC_AUTO(tc_buf) command = {0};
    size_t entries = p->line_count > 1 ? p->line_count : 0, longest = strlen("processor-bound");
    for (size_t line = 0; line < p->line_count; line++) {
        const size_t len = add_line(p, line, &command);
        longest = len > longest ? len : longest;
    }
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        if (p->marks[i].len == 0)
            continue;
        tc_buf_format(&p->script, "$marks%zu << END\n%sEND\n", i, tc_buf_get(&p->marks[i]));
        tc_buf_format(&command, ", $marks%zu with points %s", i, marks[i]);
        entries++;
    }
    if (command.len == 0)
        return tc_error_set(err, TC_ENOT_FOUND, "no point has these values");
    const size_t columns = longest > 24 ? 1 : 2, rows = (entries + columns - 1) / columns;
    const int height = 350 + 20 * (int)rows;
    add_axis(&p->x, 'x', &p->script);
    add_axis(&p->y, 'y', &p->script);
    tc_buf_format(
        &p->script,
        "%sset output '%s.svg'\nset lmargin 11\nset tmargin at screen %.4f\nset pointsize 0.7\nset errorbars 0.6\n"
        "set key at screen 0.02,0.995 left top vertical maxrows %zu samplen 2.5 font ',12'\nplot%s\n",
        tc_buf_get(&p->labels), name, 335.0 / height, rows ? rows : 1, tc_buf_get(&command) + 1);
    return tc_plot_script(dir, name, 520, height, tc_buf_get(&p->script), err);
}

static void add_caption(const struct picture *p, json_t *made)
{
    const struct axis *const axes[] = {&p->y, &p->x};
    TC_AUTO(tc_buf) title = {0}, about = {0};
    tc_buf_format(&title, "%s against %s", p->y.name, p->x.name);
    if (p->panel) {
        const char *by = tc_json_string(p->plot, "by");
        tc_buf_format(&title, ", %s=", by);
        tc_sweep_add_value(p->panel,
                           tc_json_string(tc_json_find(json_object_get(p->result, "variables"), "name", by), "unit"),
                           &title);
    }
    for (size_t i = 0; i < 2; i++) {
        const char *statistic = tc_json_string(axes[i]->about, "statistic");
        if (strcmp(statistic, "value") == 0)
            tc_buf_format(&about, "%c: %s. ", "yx"[i], tc_json_string(axes[i]->about, "metric"));
        else if (*statistic)
            tc_buf_format(&about, "%c: %s of %s. ", "yx"[i], statistic, tc_json_string(axes[i]->about, "metric"));
    }
    if (p->x.is_measure)
        tc_buf_format(&about, "Beside the points: %s. ", tc_json_string(p->plot, "along"));
    if (p->has_more_lines)
        tc_buf_format(&about, "Only the first %d lines are drawn; 'by' in a plot makes panels.", LINES_MAX);
    tc_json_set(made, "title", tc_json_text(tc_buf_get(&title)));
    tc_json_set(made, "about", tc_json_text(tc_buf_get(&about)));
}

static void add_picture(const json_t *result, const json_t *plot, const json_t *panel, const char *dir, json_t *list)
{
    struct picture p = {.result = result, .plot = plot, .panel = panel};
    struct tc_error err = {0};
    char name[32], folder[TC_SUBPATH_MAX];
    json_t *made = json_object();
    snprintf(name, sizeof name, "sweep-%zu", json_array_size(list) + 1);
    snprintf(folder, sizeof folder, "%s/plots", dir);
    open_axis(&p, tc_json_string(plot, "x"), &p.x);
    open_axis(&p, tc_json_string(plot, "y"), &p.y);
    find_lines(&p);
    add_caption(&p, made);
    if (json_array_size(list) == PICTURES_MAX)
        tc_json_set(made, "error", json_sprintf("a page has at most %d", PICTURES_MAX));
    else if (tc_files_make_path(folder, &err) == 0 && draw_picture(&p, dir, name, &err) == 0)
        tc_json_set(made, "svg", json_sprintf("plots/%s.svg", name));
    else
        tc_json_set(made, "error", tc_json_text(err.text));
    json_array_append_new(list, made);
    tc_buf_free(&p.script);
    tc_buf_free(&p.labels);
    for (size_t i = 0; i < sizeof p.marks / sizeof *p.marks; i++)
        tc_buf_free(&p.marks[i]);
}

void tc_sweep_plot(const json_t *result, const char *dir, json_t *made)
{
    TC_JSON_EACH (plot, json_object_get(result, "plots")) {
        const json_t *panels = json_object_get(
            tc_json_find(json_object_get(result, "variables"), "name", tc_json_string(plot, "by")), "values");
        for (size_t k = 0; (k == 0 || k < json_array_size(panels)) && json_array_size(made) <= PICTURES_MAX; k++)
            add_picture(result, plot, json_array_get(panels, k), dir, made);
    }
}
