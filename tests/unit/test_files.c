/* What counts as turncoat's own when files are removed, and what a replaced file keeps. */
#include "proxy/base/files/files.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char top[64];

static int enter_directory(void **state)
{
    (void)snprintf(top, sizeof top, "/tmp/test-files-XXXXXX");
    return !mkdtemp(top) || chdir(top);
}

static int leave_directory(void **state)
{
    tc_files_discard(top);
    return chdir("/") || access(top, F_OK) == 0;
}

static void put(const char *path, const char *text)
{
    assert_int_equal(tc_files_replace(path, text, strlen(text), NULL), 0);
}

static bool has_text(const char *path, const char *text)
{
    char found[32] = "";
    FILE *file = fopen(path, "re");
    return file && fread(found, 1, sizeof found - 1, file) == strlen(text) && fclose(file) == 0 && !strcmp(found, text);
}

static mode_t read_mode(const char *path)
{
    struct stat st;
    assert_int_equal(lstat(path, &st), 0);
    return st.st_mode;
}

static void nothing_is_removed_without_a_mark(void **state)
{
    assert_int_equal(tc_files_make_path("home/config", NULL), 0);
    put("home/config/key", "mine");
    assert_false(tc_files_remove("home", NULL));
    assert_false(tc_files_remove("home/config/key", NULL));
    assert_int_equal(tc_files_claim("home", NULL), TC_EUSAGE);
    assert_true(has_text("home/config/key", "mine"));
    assert_true(tc_files_remove("missing", NULL));
}

static void links_are_not_followed(void **state)
{
    assert_int_equal(tc_files_make_path("home", NULL), 0);
    assert_int_equal(tc_files_claim("run", NULL), 0);
    put("home/key", "mine");
    assert_int_equal(symlink("../home", "run/logs"), 0);
    assert_false(tc_files_free("run", "logs/"));
    assert_false(tc_files_remove("run/logs/key", NULL));
    assert_true(tc_files_remove("run", NULL));
    assert_true(has_text("home/key", "mine"));
}

/* As when a gate prunes a run, or a probe removes one. */
static void later_files_stay(void **state)
{
    assert_int_equal(tc_files_claim("runs/1", NULL), 0);
    put("runs/1/result.json", "own");
    put("runs/1/trace", "own");
    put("runs/1/log", "own");
    tc_files_seal();
    put("runs/1/notes", "mine");
    put("runs/1/log", "edited");
    assert_false(tc_files_free("runs/1", "log"));
    assert_false(tc_files_remove("runs/1", (const char *const[]){"result", NULL}));
    assert_true(has_text("runs/1/result.json", "own"));
    assert_int_equal(access("runs/1/trace", F_OK), -1);

    assert_int_equal(tc_files_mark("runs", NULL), 0);
    assert_false(tc_files_remove("runs", NULL));
    assert_int_equal(access("runs/1/result.json", F_OK), -1);
    assert_true(has_text("runs/1/notes", "mine") && has_text("runs/1/log", "edited"));

    assert_int_equal(unlink("runs/1/notes") || unlink("runs/1/log"), 0);
    assert_true(tc_files_remove("runs", NULL));
}

static void a_replaced_file_keeps_links_and_mode(void **state)
{
    put("private", "old");
    assert_int_equal(chmod("private", 0600) || symlink("private", "soft") || symlink("absent", "dangling"), 0);
    put("private.0.new", "mine");
    put("soft", "new");
    assert_true(S_ISLNK(read_mode("soft")) && has_text("private", "new") && has_text("private.0.new", "mine"));
    assert_int_equal(read_mode("private"), S_IFREG | 0600);

    assert_int_equal(link("private", "hard"), 0);
    put("hard", "newer");
    assert_true(has_text("private", "newer"));
    put("dangling", "first");
    assert_true(S_ISLNK(read_mode("dangling")) && has_text("absent", "first"));
    assert_int_equal(tc_files_create("soft", 0644, "x", 1, NULL), TC_EUSAGE);
    assert_true(has_text("soft", "newer"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nothing_is_removed_without_a_mark, enter_directory, leave_directory),
        cmocka_unit_test_setup_teardown(links_are_not_followed, enter_directory, leave_directory),
        cmocka_unit_test_setup_teardown(later_files_stay, enter_directory, leave_directory),
        cmocka_unit_test_setup_teardown(a_replaced_file_keeps_links_and_mode, enter_directory, leave_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
