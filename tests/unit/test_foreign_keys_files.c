/* Where a cluster file may say that the keys of foreign replicas are. */
#include "keys_fixture.h"
#include "proxy/nodes/attach/keys.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define LISTED                                                                                                         \
    "[247, 213, 95, 201, 96, 138, 78, 142, 13, 209, 132, 74, 242, 74, 116, 129, 157, 112, 154, 213, 159, 113, 197, "   \
    "180, 26, 230, 110, 141, 200, 147, 92, 237]"
#define DIGITS "0101010101010101010101010101010101010101010101010101010101010101"

static char dir[] = "/tmp/turncoat-keys-XXXXXX";
static struct tc_scenario scenario;
static struct tc_protocol protocol = {.name = "foreign", .foreign_keys = true, .has_foreign_key_files = true};
static struct tc_session session = {.protocol = &protocol};
static struct tc_run_nodes nodes = {.scenario = &scenario, .session = &session};

static void write_file(const char *name, const char *text, mode_t mode)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
    assert_int_equal(chmod(path, mode), 0);
}

/* Reads the keys of replica 0. */
static int read_keys(const char *key, const char *public_key, struct tc_error *err)
{
    struct tc_cluster_node *node = &scenario.cluster.nodes[0];
    *err = (struct tc_error){0};
    nodes.key_missing = (struct tc_error){0};
    nodes.key_warning[0] = '\0';
    tc_keyring_free(session.keys);
    session.keys = tc_keyring_new(TC_SCHEME_ED25519);
    session.cluster.n = 1;
    snprintf(node->key, sizeof node->key, "%s", key);
    snprintf(node->public_key, sizeof node->public_key, "%s", public_key);
    return tc_run_keys(&nodes, err);
}

static void test_accepted(void **state)
{
    static const struct {
        const char *key, *public_key;
        bool is_secret;
    } cases[] = {
        {"node.pem", "", true},
        {"node.hex", "", true},
        {"open.pem", "", true},
        {"open.json#private_key", "", true},
        {"bare.json", "", true},
        {"node.json#private_key", "", true},
        {"all.json#nodes.1.key", "", true},
        {"all.json#nodes[1].key", "", true},
        {"list.json#[0][1]", "", true},
        {"node.crt", "", false},
        {"node.pem", "04" P256_X P256_Y, true},
        {"", "04" P256_X P256_Y, false},
        {"", "node.crt", false},
        {"", "open.json#certificate", false},
        {"", "A/+zFjlEcRGLPWjzwtCVnG8k+4CG0e19j4O+uJY15rk8", false},
        {"absent.pem", "node.crt", false},
    };
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_P256};
    struct tc_arena arena;
    struct tc_slice signature;
    struct tc_error err;
    tc_arena_init(&arena, 4096);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (read_keys(cases[i].key, cases[i].public_key, &err) < 0)
            fail_msg("%s", err.text);
        assert_int_equal(tc_keyring_has_secret(session.keys, 0), cases[i].is_secret);
        assert_int_equal(strstr(nodes.key_warning, "mode 0644") != NULL, strncmp(cases[i].key, "open", 4) == 0);
        if (cases[i].is_secret)
            assert_int_equal(tc_sign_exact(session.keys, 0, &form, text_of("x"), &arena, &signature), 0);
        assert_int_equal(tc_verify_exact(session.keys, 0, &form, text_of("x"), signature), 0);
    }
    assert_non_null(strstr(nodes.key_missing.text, "absent.pem"));
    tc_arena_free(&arena);
}

static void test_refused(void **state)
{
    static const struct {
        const char *key, *public_key;
        int code;
        const char *expected;
    } cases[] = {
        {"node.json#key", "", TC_EUSAGE, "expected a text in its field \"key\", found no such field"},
        {"all.json#nodes", "", TC_EUSAGE, "found something else"},
        {"all.json#nodes[2].key", "", TC_EUSAGE, "places in lists count from 0"},
        {"all.json#nodes[]]", "", TC_EUSAGE, "expected a text"},
        {"node.pem#key", "", TC_EUSAGE, "no such field"},
        {"node.json", "", TC_EUSAGE, "expected a key"},
        {".", "", TC_EUSAGE, "expected a file"},
        {"", "absent.crt", TC_EUSAGE, "expected hexadecimal digits, base64 or a file, found \"absent.crt\""},
        {"", "04ff", TC_EUSAGE, "public_key of replica 0: expected a key"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_error err;
        assert_int_equal(read_keys(cases[i].key, cases[i].public_key, &err), cases[i].code);
        if (!strstr(err.text, cases[i].expected) || strstr(err.text, P256_SECRET))
            fail_msg("%s", err.text);
    }
}

/* The beginnings of the codes for "x" were computed with Python's hmac. */
static void test_secrets_of_hmac(void **state)
{
    static const struct {
        const char *text, *key;
        enum tc_secret_form form;
        uint32_t code;
    } cases[] = {
        {"s 1\r\n", "secret", TC_SECRET_ANY, 0x70452138}, {"S=" DIGITS "-long", "secret#S", TC_SECRET_ANY, 0xf0abd0ce},
        {DIGITS, "secret", TC_SECRET_ANY, 0x9a652569},    {DIGITS, "secret", TC_SECRET_TEXT, 0x78885707},
        {"6162", "secret", TC_SECRET_HEX, 0xcfd87359},    {"YWI=", "secret", TC_SECRET_BASE64, 0xcfd87359},
    };
    struct tc_arena arena;
    struct tc_slice code;
    struct tc_error err;
    tc_arena_init(&arena, 4096);
    protocol.key_schemes = 1u << TC_SIGNATURE_HMAC;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_signature_form form = {.scheme = TC_SIGNATURE_HMAC, .secret = cases[i].form};
        write_file("secret", cases[i].text, 0600);
        assert_int_equal(read_keys(cases[i].key, "", &err), 0);
        assert_true(tc_keyring_has_secret(session.keys, 0));
        assert_int_equal(tc_sign_exact(session.keys, 0, &form, text_of("x"), &arena, &code), 0);
        assert_memory_equal(code.data, &(uint32_t){htonl(cases[i].code)}, 4);
    }
    write_file("secret", "\n", 0600);
    assert_int_equal(read_keys("secret", "", &err), TC_EUSAGE);
    protocol.key_schemes = 0;
    tc_arena_free(&arena);
}

/* JSON keeps PEM in one line. */
static void write_json(const char *name, const char *field, const char *pem, mode_t mode)
{
    char text[2048];
    size_t len = (size_t)snprintf(text, sizeof text, "{ \"private_key\": \"" P256_SECRET "\", \"%s\": \"", field);
    for (; *pem; pem++)
        len += (size_t)snprintf(text + len, sizeof text - len, *pem == '\n' ? "\\n" : "%c", *pem);
    snprintf(text + len, sizeof text - len, "\" }");
    write_file(name, text, mode);
}

static int make_files(void **state)
{
    assert_non_null(mkdtemp(dir));
    snprintf(scenario.cluster.path, sizeof scenario.cluster.path, "%s/cluster.lua", dir);
    write_file("node.pem", p256_sec1, 0600);
    write_file("open.pem", p256_sec1, 0644);
    write_file("node.crt", p256_certificate, 0644);
    write_file("node.hex", P256_SECRET "\n", 0600);
    write_json("node.json", "certificate", p256_certificate, 0600);
    write_json("open.json", "certificate", p256_certificate, 0644);
    write_file("all.json", "{ \"nodes\": [ {}, { \"key\": \"0x" P256_SECRET "\" } ] }", 0600);
    write_file("list.json", "\xef\xbb\xbf[[0, " LISTED "]]\r\n", 0600);
    write_file("bare.json", LISTED "\n", 0600);
    return 0;
}

static int remove_files(void **state)
{
    static const char *const names[] = {"node.pem",  "open.pem", "node.crt",  "node.hex",  "node.json",
                                        "open.json", "all.json", "list.json", "bare.json", "secret"};
    char path[128];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, names[i]);
        unlink(path);
    }
    tc_keyring_free(session.keys);
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_accepted), cmocka_unit_test(test_refused),
                                       cmocka_unit_test(test_secrets_of_hmac)};
    return cmocka_run_group_tests(tests, make_files, remove_files);
}
