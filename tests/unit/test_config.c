#include "proxy/base/nodeset.h"
#include "reference/node/config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[64];

static const char *in_dir(const char *name)
{
    static char path[128];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static int setup(void **state)
{
    (void)snprintf(dir, sizeof dir, "/tmp/tc-config-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)unlink(in_dir("config.json"));
    (void)unlink(in_dir("node.key"));
    return rmdir(dir);
}

static struct tc_node_config sample(void)
{
    struct tc_node_config c = {.protocol = "pbft", .listen = "127.0.0.1:7000"};
    (void)snprintf(c.cluster.id, sizeof c.cluster.id, "demo");
    c.cluster.n = 4;
    c.cluster.f = 1;
    c.cluster.quorum = 3;
    c.cluster.powers[1] = 5;
    c.cluster.client_count = 2;
    c.cluster.view_timeout_ns = 1500000; /* not a whole number of milliseconds */
    c.cluster.request_authentication = TC_AUTH_MAC;
    tc_cluster_defaults(&c.cluster);
    for (uint32_t i = 0; i < 6; i++) {
        uint32_t id = i < 4 ? i : TC_CLIENT_FIRST + i - 4;
        memset(c.public_keys[id], (int)(i + 1), TC_PUBLIC_KEY_SIZE);
        tc_nodeset_add(&c.known, id);
        if (i < 4)
            (void)snprintf(c.addresses[i], sizeof c.addresses[i], "127.0.0.1:%u", 7000 + i);
    }
    return c;
}

static void test_round_trip(void **state)
{
    static struct tc_node_config in, out;
    struct tc_error err = {0};
    in = sample();
    assert_int_equal(tc_node_config_write(in_dir("config.json"), &in, &err), 0);
    int rc = tc_node_config_read(in_dir("config.json"), &out, &err);
    assert_string_equal(err.text, "");
    assert_int_equal(rc, 0);
    assert_string_equal(out.protocol, "pbft");
    assert_string_equal(out.listen, in.listen);
    assert_string_equal(out.cluster.id, "demo");
    assert_int_equal(out.cluster.n, 4);
    assert_int_equal(out.cluster.f, 1);
    assert_int_equal(out.cluster.quorum, 3);
    assert_int_equal(out.cluster.powers[0], 0);
    assert_int_equal(out.cluster.powers[1], 5);
    assert_int_equal(out.cluster.client_count, 2);
    assert_int_equal(out.cluster.checkpoint_interval, 128);
    assert_int_equal(out.cluster.window, 256);
    assert_int_equal(out.cluster.batch_max, 64);
    assert_int_equal(out.cluster.pipeline_max, 16);
    assert_int_equal(out.cluster.view_timeout_ns, 1500000);
    assert_int_equal(out.cluster.view_timeout_max_ns, UINT64_C(8000000000));
    assert_int_equal(out.cluster.request_authentication, TC_AUTH_MAC);
    assert_true(tc_nodeset_equal(&in.known, &out.known));
    assert_memory_equal(in.public_keys, out.public_keys, sizeof in.public_keys);
    assert_memory_equal(in.addresses, out.addresses, sizeof in.addresses);
}

static void test_defaults(void **state)
{
    struct tc_cluster c = {.n = 7};
    tc_cluster_defaults(&c);
    assert_int_equal(c.f, 2);
    assert_int_equal(c.quorum, 0);
    assert_int_equal(c.view_timeout_ns, 500000000);
    assert_string_equal(c.id, "turncoat");
    c = (struct tc_cluster){.n = 3, .f = 1, .quorum = 2, .view_timeout_ns = UINT64_C(20000000000)};
    tc_cluster_defaults(&c);
    assert_int_equal(c.n, 3);
    assert_int_equal(c.f, 1);
    assert_int_equal(c.quorum, 2);
    assert_true(c.view_timeout_max_ns >= c.view_timeout_ns);
    c = (struct tc_cluster){.checkpoint_interval = 1000};
    tc_cluster_defaults(&c);
    assert_true(c.window >= c.checkpoint_interval);
}

#define K "\"0101010101010101010101010101010101010101010101010101010101010101\""

static void test_mistakes_are_named(void **state)
{
    static const struct {
        const char *text, *where, *what;
    } cases[] = {
        {"{\n\"protocol\": \"pbft\",\n}", "line 3", "expected JSON"},
        {"[]", "line 1", "expected an object"},
        {"{}", "line 1", "\"protocol\""},
        {"{\n\"protocol\": 3}", "line 2", "expected a string"},
        {"{\n\"protocol\":\"pbft\",\n\"n\": 200}", "line 3", "\"n\": expected a whole number from 0 to 128, found 200"},
        {"{\n\"protocol\":\"pbft\",\n\"nn\": 4}", "line 3", "\"nn\": expected a known key"},
        {"{\"priv_key\":{\"value\":\"secret\"}}", "line 1", "\"priv_key\": expected a known key, found an object"},
        {"{\"protocol\":\"pbft\",\n\"view_timeout_ms\": \"soon\"}", "line 2", "found \"soon\""},
        {"{\"protocol\":\"pbft\",\n\"view_timeout_ms\": -1}", "line 2", "milliseconds"},
        {"{\"protocol\":\"pbft\",\n\"authentication\": \"none\"}", "line 2", "\"signature\" or \"mac\""},
        {"{\"protocol\":\"pbft\",\"n\":1,\n\"f\":1}", "line 2", "fewer than n"},
        {"{\"protocol\":\"pbft\",\"n\":1,\n\"quorum\":2}", "line 2", "at most n"},
        {"{\"protocol\":\"pbft\",\n\"window\":5}", "line 2", "at least checkpoint_interval"},
        {"{\"protocol\":\"pbft\"}", "line 1", "\"nodes\": expected a list"},
        {"{\"protocol\":\"pbft\",\"n\":1,\n\"nodes\":[]}", "line 2", "an entry for replica 0"},
        {"{\"protocol\":\"pbft\",\"n\":1,\n\"nodes\":[7]}", "line 2", "a list of objects"},
        {"{\"protocol\":\"pbft\",\"n\":1,\"nodes\":[\n{\"id\":1,\"public_key\":" K "}]}", "line 2", "was not listed"},
        {"{\"protocol\":\"pbft\",\"n\":1,\"nodes\":[{\"id\":0,\"public_key\":" K "},\n{\"id\":0,\"public_key\":" K
         "}]}",
         "line 2", "was not listed before"},
        {"{\"protocol\":\"pbft\",\"n\":1,\"nodes\":[{\"id\":0,\n\"public_key\":\"01\"}]}", "line 2", "64 hexadecimal"},
        {"{\"protocol\":\"pbft\",\"n\":1,\"clients\":1,\"nodes\":[{\"id\":128,\"public_key\":" K
         ",\n\"address\":\"1.2.3.4:5\"}]}",
         "line 2", "no address"},
    };
    static struct tc_node_config out;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_error err = {0};
        int rc = tc_node_config_parse("x.json", cases[i].text, &out, &err);
        if (rc != TC_EUSAGE || !strstr(err.text, "x.json") || !strstr(err.text, cases[i].where) ||
            !strstr(err.text, cases[i].what))
            fail_msg("case %zu: %d \"%s\" does not say \"%s … %s\"", i, rc, err.text, cases[i].where, cases[i].what);
    }
    struct tc_error err = {0};
    assert_int_equal(tc_node_config_read(in_dir("missing.json"), &out, &err), TC_ENOT_FOUND);
}

static void test_keys(void **state)
{
    uint8_t in[TC_SECRET_SEED_SIZE], out[TC_SECRET_SEED_SIZE];
    struct tc_error err = {0};
    struct stat st;
    const char *path = in_dir("node.key");
    for (size_t i = 0; i < sizeof in; i++)
        in[i] = (uint8_t)(i * 7);
    assert_int_equal(tc_key_read(path, out, &err), TC_EKEY);
    assert_int_equal(tc_key_write(path, in, &err), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    assert_int_equal(tc_key_read(path, out, &err), 0);
    assert_memory_equal(in, out, sizeof in);

    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(tc_key_read(path, out, &err), 0);
    assert_int_equal(tc_key_write(path, in, &err), 0); /* restricts the mode of an existing file */
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
}

static void test_broken_keys_are_rejected(void **state)
{
    static const char good[] = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
    char text[80];
    uint8_t out[TC_SECRET_SEED_SIZE];
    const char *path = in_dir("node.key");
    for (size_t len = 0; len <= 66; len++) {
        struct tc_error err = {0};
        (void)snprintf(text, sizeof text, "%.*s%s", (int)(len > 64 ? 64 : len), good,
                       len == 65   ? "\n"
                       : len == 66 ? "0"
                                   : "");
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        assert_int_equal(chmod(path, 0600), 0);
        assert_int_equal(fputs(text, file) >= 0, 1);
        assert_int_equal(fclose(file), 0);
        assert_int_equal(tc_key_read(path, out, &err), len == 64 || len == 65 ? 0 : TC_EUSAGE);
        assert_null(strstr(err.text, "00010203")); /* never the key itself */
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)snprintf(text, sizeof text, "%.63sg", good);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(tc_key_read(path, out, NULL), TC_EUSAGE);
    struct tc_error err = {0};
    assert_int_equal(tc_key_read(in_dir("."), out, &err), TC_EKEY); /* its mode is not what is wrong */
    assert_non_null(strstr(err.text, "Is a directory"));
}

static void save(const char *path, const char *text, size_t len)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(chmod(path, 0600), 0);
    assert_int_equal(fwrite(text, 1, len, file), len);
    assert_int_equal(fclose(file), 0);
}

static void test_keys_as_editors_save_them(void **state)
{
    static const char good[] = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
    static const char *const around[][2] = {{"", "\r\n"}, {"", " \n\n"}, {"\xef\xbb\xbf", "\r\n"}};
    char text[160] = {0};
    uint8_t out[TC_SECRET_SEED_SIZE];
    struct tc_error err = {0};
    for (size_t i = 0; i < sizeof around / sizeof *around; i++) {
        (void)snprintf(text, sizeof text, "%s%s%s", around[i][0], good, around[i][1]);
        save(in_dir("node.key"), text, strlen(text));
        assert_int_equal(tc_key_read(in_dir("node.key"), out, &err), 0);
        for (uint8_t k = 0; k < sizeof out; k++)
            assert_int_equal(out[k], k);
    }
    for (size_t i = 0; i < sizeof text; i++)
        text[i] = i % 2 || i >= 2 * strlen(good) ? 0 : good[i / 2];
    save(in_dir("node.key"), text, 2 * strlen(good));
    assert_int_equal(tc_key_read(in_dir("node.key"), out, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "UTF-16"));
}

static void test_files_as_editors_save_them(void **state)
{
    static const char text[] =
        "\xef\xbb\xbf{\"protocol\":\"pbft\",\r\n\"n\" : 1.0,\"nodes\":[{\"id\":0,\"public_key\":" K "}]}\r\n\r\n";
    static struct tc_node_config out;
    struct tc_error err = {0};
    save(in_dir("config.json"), text, sizeof text - 1);
    assert_int_equal(tc_node_config_read(in_dir("config.json"), &out, &err), 0);
    assert_string_equal(out.protocol, "pbft");
    assert_int_equal(out.cluster.n, 1);
    save(in_dir("config.json"), "{\0}\0", 4);
    assert_int_equal(tc_node_config_read(in_dir("config.json"), &out, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "UTF-16"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_mistakes_are_named),
        cmocka_unit_test(test_keys),
        cmocka_unit_test(test_broken_keys_are_rejected),
        cmocka_unit_test(test_keys_as_editors_save_them),
        cmocka_unit_test(test_files_as_editors_save_them),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
