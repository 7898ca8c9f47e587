#include "environment.h"

#include "internal.h"
#include "proxy/base/order.h"
#include "proxy/base/words.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VARIABLES_MAX      4096
#define VALUES_MAX         ((size_t)1 << 20) /* bytes of all */
#define HEADING            "# The environment of a run of turncoat."
#define SETTING_DIGITS_MAX 5 /* a longer number may be a secret */

/* These describe the shell and its terminal, or the command. Even their length would move a program's memory. */
static bool is_shells(const char *variable)
{
    static const char *const prefixes[] = {"_=",
                                           "PWD=",
                                           "OLDPWD=",
                                           "SHLVL=",
                                           "TERM=",
                                           "TERM_PROGRAM",
                                           "TERM_SESSION_ID=",
                                           "COLORTERM=",
                                           "COLUMNS=",
                                           "LINES=",
                                           "LS_COLORS=",
                                           "SSH_CLIENT=",
                                           "SSH_CONNECTION=",
                                           "SSH_TTY=",
                                           "SSH_AUTH_SOCK=",
                                           "TMUX=",
                                           "TMUX_PANE=",
                                           "STY=",
                                           "WINDOW=",
                                           "WINDOWID=",
                                           "SUDO_COMMAND=",
                                           "XDG_SESSION_ID=",
                                           "GPG_TTY=",
                                           "NO_COLOR=",
                                           "TURNCOAT_IMAGES=",
                                           NULL};
    return tc_has_any_prefix(variable, prefixes);
}

/* "NAME=VALUE" of this process; NULL: it has no such variable. */
static char *find_variable(const char *name, size_t name_len)
{
    for (char **variable = environ; *variable; variable++)
        if (strncmp(*variable, name, name_len) == 0 && (*variable)[name_len] == '=')
            return *variable;
    return NULL;
}

static char *allocate_text(size_t len)
{
    char *text = calloc(1, len + 1);
    if (!text)
        tc_warp_fail(TC_EMEMORY, "no memory for the nodes' environment");
    return text;
}

/* A variable that means nothing, and is as long as the recorded one. */
static char *make_filler(const char *name, size_t name_len, size_t value_len)
{
    char *filler = memcpy(allocate_text(name_len + 1 + value_len), name, name_len);
    filler[0] = '_';
    filler[name_len] = '=';
    memset(filler + name_len + 1, 'x', value_len);
    return filler;
}

/* ---- listings ---- */

static bool fits_any(const char *variable, const char *const *patterns, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (fnmatch(patterns[i], variable, FNM_CASEFOLD | FNM_EXTMATCH) == 0)
            return true;
    return false;
}

/* A value is public if its name is a known one, or if it is a switch or a small number under an unsuspicious name. */
static bool is_public(const char *variable)
{
    static const char *const known[] = {
        "@(PATH|HOME|USER|LOGNAME|SHELL|HOSTNAME|TMPDIR|TZ|LANG|LANGUAGE|LC_ALL|LC_CTYPE|LD_LIBRARY_PATH)=*",
        "@(GOGC|GODEBUG|GOMEMLIMIT|RUST_LOG|RUST_BACKTRACE|JAVA_HOME|CLASSPATH|NODE_ENV|NODE_PATH|?SAN_OPTIONS)=*",
        "@(PYTHONPATH|PYTHONHOME|PYTHONHASHSEED|VIRTUAL_ENV|PYENV_ROOT|PYENV_VERSION)=*"};
    static const char *const suspicious[] = {"*KEY*=*",  "*TOKEN*=*", "*SECRET*=*", "*PASS*=*", "*PW*=*",
                                             "*PIN*=*",  "*AUTH*=*",  "*CRED*=*",   "*PRIV*=*", "*SEED*=*",
                                             "*SALT*=*", "*CODE*=*",  "*OTP*=*"};
    static const char *const words[] = {"?(true|false|yes|no|on|off|debug|info|warn|error|trace|ms|s|m|h)"};
    const char *value = strchr(variable, '=') + 1;
    const size_t digits = strspn(value, "0123456789.");
    if (strpbrk(value, "\r\n") || strlen(variable) > PATH_MAX)
        return false;
    if (fits_any(variable, known, COUNT(known)))
        return true;
    return digits <= SETTING_DIGITS_MAX && fits_any(value + digits, words, 1) &&
           !fits_any(variable, suspicious, COUNT(suspicious));
}

bool tc_warp_is_listing(const char *text)
{
    return strncmp(text, HEADING, strlen(HEADING)) == 0;
}

/* Copies the variables that nodes get, in their order; `out` may be environ itself. Returns their number. */
static size_t select_variables(char **out, size_t count_max)
{
    size_t count = 0;
    for (char **variable = environ; *variable && count < count_max; variable++)
        if (!is_shells(*variable))
            out[count++] = *variable;
    out[count] = NULL;
    qsort(out, count, sizeof *out, tc_compare_texts);
    return count;
}

static void add_own_variables(void)
{
    setenv("LSAN_OPTIONS", "detect_leaks=0", 0); /* LeakSanitizer fails in a traced process */
}

void tc_warp_list_environment(FILE *out)
{
    static char *variables[VARIABLES_MAX + 1];
    add_own_variables();
    select_variables(variables, VARIABLES_MAX);
    fputs(HEADING " A value that may be secret has only its length.\n", out);
    for (char **variable = variables; *variable; variable++) {
        const size_t name_len = strcspn(*variable, "= \r\n");
        if (name_len == 0 || (*variable)[name_len] != '=')
            continue;
        if (is_public(*variable))
            fprintf(out, "%s\n", *variable);
        else
            fprintf(out, "%.*s %zu\n", (int)name_len, *variable, strlen(*variable + name_len + 1));
    }
}

/* A line of a listing. */
struct entry {
    const char *line;
    size_t name_len, value_len;
    const char *variable; /* "NAME=VALUE" in the line or in this process's environment; NULL: the value is not known */
};

/* Moves on to the next line with a variable. False: there is none. */
static bool read_next_entry(struct entry *e)
{
    do {
        const char *end = strchr(e->line, '\n');
        if (!end)
            return false;
        e->line = end + 1;
        e->name_len = strcspn(e->line, "= \r\n");
    } while (e->name_len == 0 || e->line[0] == '#' || (e->line[e->name_len] != '=' && e->line[e->name_len] != ' '));
    const char *rest = e->line + e->name_len + 1, *own = find_variable(e->line, e->name_len);
    if (rest[-1] == '=') {
        e->value_len = strcspn(rest, "\r\n");
        e->variable = e->line;
    } else {
        e->value_len = strtoul(rest, NULL, 10);
        e->variable = own && strlen(own + e->name_len + 1) == e->value_len ? own : NULL;
    }
    return true;
}

void tc_warp_list_missing(const char *listing, FILE *out)
{
    for (struct entry e = {.line = listing}; read_next_entry(&e);)
        if (!e.variable)
            fprintf(out, " %.*s", (int)e.name_len, e.line);
}

static size_t restore_listing(const char *listing, char **variables)
{
    size_t count = 0, size = 0;
    for (struct entry e = {.line = listing};
         count < VARIABLES_MAX && read_next_entry(&e) && e.value_len <= VALUES_MAX - size;) {
        const size_t len = e.name_len + 1 + e.value_len;
        variables[count++] =
            e.variable ? memcpy(allocate_text(len), e.variable, len) : make_filler(e.line, e.name_len, e.value_len);
        size += e.value_len;
    }
    return count;
}

/* ---- shapes ---- */

static size_t restore_shape(const char *shape, char **variables)
{
    size_t count = 0, size = 0;
    for (const char *equals; count < VARIABLES_MAX && (equals = strchr(shape, '=')) && equals > shape;) {
        char *end;
        const size_t value_len = strtoul(equals + 1, &end, 10);
        if (*end != ' ' || value_len > VALUES_MAX - size)
            break;
        char *own = find_variable(shape, (size_t)(equals - shape));
        variables[count++] = own ? own : make_filler(shape, (size_t)(equals - shape), value_len);
        size += value_len;
        shape = end + 1;
    }
    return count;
}

/* Leaves the text empty if it has no room. */
static void write_shape(char *const *variables, char *shape, size_t size)
{
    size_t used = 0;
    for (; *variables && used < size; variables++) {
        const size_t name_len = strcspn(*variables, "=");
        if (name_len > 0 && (*variables)[name_len])
            used += (size_t)snprintf(shape + used, size - used, "%.*s=%zu ", (int)name_len, *variables,
                                     strlen(*variables + name_len + 1));
    }
    if (used >= size)
        shape[0] = '\0';
}

char **tc_warp_settle_environment(const char *shape, struct tc_virtual *record)
{
    static char *restored[VARIABLES_MAX + 1];
    size_t count = 0;
    add_own_variables();
    select_variables(environ, SIZE_MAX);
    if (shape)
        count = tc_warp_is_listing(shape) ? restore_listing(shape, restored) : restore_shape(shape, restored);
    char **variables = count > 0 ? restored : environ;
    record->environment = 1;
    for (char **variable = variables; *variable; variable++)
        record->environment = tc_random_mix_text(record->environment, *variable);
    write_shape(variables, record->variables, sizeof record->variables);
    return variables == restored ? restored : NULL;
}
