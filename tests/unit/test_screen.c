/* Terminal output: no control characters from texts, progress fits one line, and the program continues if its output is
 * closed. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "../lib/skip.h"
#include "reports/screen.h"

/* Runs `print` in a process with `to` as its output. Returns the exit code. */
static int run_child(void (*print)(void), int to)
{
    int status;
    fflush(NULL);
    const pid_t pid = fork();
    if (pid == 0) {
        dup2(to, STDOUT_FILENO);
        dup2(to, STDERR_FILENO);
        tc_screen_open();
        print();
        _exit(fflush(stdout) == 0 ? 0 : 70);
    }
    close(to);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static const char *printed(void (*print)(void))
{
    static char text[4096];
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(run_child(print, ends[1]), 0);
    const ssize_t len = read(ends[0], text, sizeof text - 1);
    assert_true(len >= 0);
    text[len] = '\0';
    close(ends[0]);
    return text;
}

static void print_controls(void)
{
    printf("a\tb \033[2J\a\r\x7f \xc2\x9b"
           "31m \xe2\x80\xae \xff é\n");
    fflush(stdout);
    fprintf(stderr, "turncoat: %s\n", "\033]0;title\a");
}

static void controls_are_replaced_in_both_streams(void **state)
{
    assert_string_equal(printed(print_controls), "a\tb ?[2J? ? ?31m ? \xef\xbf\xbd é\nturncoat: ?]0;title?\n");
}

static void print_in_pieces(void)
{
    fputs("\xe2\x86", stdout);
    fflush(stdout);
    fputs("\x92 \xc2", stdout);
    fflush(stdout);
    fputs("\x9b\n", stdout);
}

static void a_character_may_come_in_pieces(void **state)
{
    assert_string_equal(printed(print_in_pieces), "→ ?\n");
}

static void print_colours(void)
{
    printf("\033[1m");
    tc_screen_painted("\033[32mholds\033[0m");
    printf("\033[1m\n");
}

static void turncoats_own_colours_are_kept(void **state)
{
    assert_string_equal(printed(print_colours), "?[1m\033[32mholds\033[0m?[1m\n");
}

static void print_commands(void)
{
    tc_screen_hide_commands();
    printf("::error::a\n \t\xc2\xa0::stop-commands::b\nstd::vector #");
    fflush(stdout);
    printf("#[error]c\n");
    tc_screen_painted("::add-mask::d\n");
    tc_screen_commands("::error::own\n");
    printf(":");
    fflush(stdout);
    printf(":warning::e\n");
}

static void only_turncoat_gives_workflow_commands(void **state)
{
    assert_string_equal(printed(print_commands),
                        ": :error::a\n \t\xc2\xa0: :stop-commands::b\nstd::vector ## [error]c\n"
                        ": :add-mask::d\n::error::own\n: :warning::e\n");
}

static void print_much(void)
{
    for (int i = 0; i < 10000; i++)
        printf("line %d\n", i);
    fprintf(stderr, "and an error\n");
}

static void a_closed_pipe_does_not_end_the_program(void **state)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    close(ends[0]);
    assert_int_equal(run_child(print_much, ends[1]), 0);
}

static void print_closed(void)
{
    close(STDOUT_FILENO);
    tc_screen_open();
    if (open("/dev/null", O_RDONLY) <= STDERR_FILENO)
        _exit(1);
    print_much();
}

static void a_file_does_not_replace_a_closed_stream(void **state)
{
    assert_string_equal(printed(print_closed), "and an error\n");
}

static void a_full_disk_is_an_error(void **state)
{
    const int full = open("/dev/full", O_WRONLY);
    assert_true(full >= 0);
    assert_int_equal(run_child(print_colours, full), 70);
}

static void print_progress(void)
{
    tc_screen_progress("during → 12 decisions/s");
    tc_screen_progress("short");
    printf("done\n");
    fflush(stdout);
    tc_screen_progress("");
}

static void progress_fits_the_terminal(void **state)
{
    char text[256];
    const struct winsize size = {.ws_row = 5, .ws_col = 11};
    const int screen = posix_openpt(O_RDWR | O_NOCTTY);
    if (screen < 0 || grantpt(screen) != 0 || unlockpt(screen) != 0)
        skip_because("this machine has no terminals");
    const int to = open(ptsname(screen), O_RDWR | O_NOCTTY);
    assert_true(to >= 0);
    assert_int_equal(ioctl(screen, TIOCSWINSZ, &size), 0);
    assert_int_equal(run_child(print_progress, dup(to)), 0);
    close(to);
    size_t len = 0;
    for (ssize_t got; (got = read(screen, text + len, sizeof text - 1 - len)) > 0;) /* the kernel passes it in pieces */
        len += (size_t)got;
    text[len] = '\0';
    assert_string_equal(text, "during → 1\r\033[Kshort\r\033[Kdone\r\n");
    close(screen);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(controls_are_replaced_in_both_streams),
        cmocka_unit_test(a_character_may_come_in_pieces),
        cmocka_unit_test(turncoats_own_colours_are_kept),
        cmocka_unit_test(only_turncoat_gives_workflow_commands),
        cmocka_unit_test(a_closed_pipe_does_not_end_the_program),
        cmocka_unit_test(a_file_does_not_replace_a_closed_stream),
        cmocka_unit_test(a_full_disk_is_an_error),
        cmocka_unit_test(progress_fits_the_terminal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
