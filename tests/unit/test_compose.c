/* Cluster files that extend others, and Compose files as clusters: entries, roles, and the error for each mistake. */
#define _GNU_SOURCE
#include "lua/host/config/compose_output.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/start/program.h"
#include "script_fixture.h"

#include <ftw.h>
#include <sys/stat.h>

#define PROJECTS TC_SOURCE_DIR "/tests/differential/compose/projects/"
/* Two replicas; the keys are those of the second, in line 3. */
#define PAIR(keys) "services:\n n1: {image: x, expose: [7]}\n n2: {image: x, expose: [7], " keys "}\n"
#define AT(last)   "networks: {default: {ipv4_address: 10.0.0." #last "}}"

static struct tc_cluster_spec spec;
static char folder[32];

static int enter_folder(void **state)
{
    snprintf(folder, sizeof folder, "/tmp/tc-compose-XXXXXX");
    return !mkdtemp(folder) || chdir(folder) || mkdir("sub", 0700) || setenv("FROM_SHELL", "of the shell", 1);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    return remove(path);
}

static int leave_folder(void **state)
{
    return chdir("/") || nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static const char *put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_true(file && fputs(text, file) >= 0 && fclose(file) == 0);
    return path;
}

static void load_cluster(const char *path)
{
    struct tc_error err = {0};
    if (tc_cluster_load(TC_SOURCE_LUA_DIR, path, &spec, &err) != 0)
        fail_msg("%s", err.text);
}

static void assert_part(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("expected '%s' in '%s'", part, text);
}

static void assert_refused(const char *path, const char *says)
{
    struct tc_error err = {0};
    const int status = tc_cluster_load(TC_SOURCE_LUA_DIR, path, &spec, &err);
    assert_part(err.text, says);
    assert_int_equal(status, TC_EUSAGE);
}

/* Texts in a row, each followed by a bar. */
static const char *join(const char *row, uint32_t count)
{
    static char line[2048];
    line[0] = '\0';
    for (; count > 0; count--, row += strlen(row) + 1)
        snprintf(line + strlen(line), sizeof line - strlen(line), "%s|", row);
    return line;
}

static const char *get_environment(int id)
{
    return join(spec.nodes[id].start.environment, spec.nodes[id].start.environment_count);
}

static void paths_stay_relative_to_their_file(void **state)
{
    put("base.lua", "return cluster { protocol = 'missing.lua', n = 4, start = './node', log = 'log', key = 'old',\n"
                    "address = function(id) return 'n' .. id .. ':7' end, environment = { A = 1, B = 1, C = 1 },\n"
                    "tls = { certificate = 'crt' }, adapter = './adapter', load = { start = './client' } }");
    load_cluster(put("sub/own.lua", "return cluster { extends = '../base.lua', protocol = 'tcp',\n"
                                    "key = function(id) return id .. '.key' end, environment = { B = 2, C = false },\n"
                                    "replicas = { { id = 2, log = 'own' } } }"));
    assert_string_equal(spec.nodes[3].address, "n3:7");
    assert_string_equal(spec.nodes[3].key, "3.key");
    assert_string_equal(spec.nodes[3].log, "../log");
    assert_string_equal(spec.nodes[2].log, "own");
    assert_string_equal(spec.nodes[3].tls.certificate, "../crt");
    assert_string_equal(spec.nodes[3].start.directory, "..");
    assert_string_equal(spec.clients.directory, "..");
    assert_string_equal(spec.adapter.directory, "..");
    assert_string_equal(get_environment(0), "A=1|B=2|");
    load_cluster(put("third.lua", "return cluster { extends = 'sub/own.lua', n = 7, load = false }"));
    assert_string_equal(spec.nodes[6].key, "sub/6.key");
    assert_int_equal(spec.clients.argument_count, 0);
}

static void mistakes_of_cluster_files_name_their_file(void **state)
{
    put("base.lua", "return cluster { n = 4,\n\n adress = 'a:1' }");
    put("a.yml", PAIR(""));
    assert_refused(put("c.lua", "return cluster { extends = 'base.lua' }"), "base.lua:3: unknown key 'adress'");
    assert_refused(put("c.lua", "return cluster {\nextends = 'no.lua' }"), "c.lua:2: extends: there is no file");
    assert_refused(put("c.lua", "return cluster { extends = 'c.lua' }"), "extend itself");
    put("base.lua", "return reference { n = 4 }");
    assert_refused(put("c.lua", "return cluster { extends = 'base.lua' }"), "c.lua:1: extends: expected");
    assert_refused(put("c.lua", "return cluster {\ncompose = { 'a.yml', prot = 1 } }"), "c.lua:2: compose: expected");
    assert_refused(put("c.lua", "return cluster { compose = { 'a.yml', load = 'x' } }"), "no service x; there are n1");
}

static void variables_are_those_of_compose(void **state)
{
    load_cluster(put("c.lua", "return cluster { compose = { '" PROJECTS "variables/compose.yaml', port = 7,\n"
                              "replicas = { 'files', 'forms', 'scalars', 'words' } } }"));
    assert_part(get_environment(0), "BOTH=wins|COLON=three|");
    assert_part(get_environment(0), "DERIVED=of the shell/three|DOUBLE=one two\t\"q\" $PLAIN \\ \\d|");
    assert_part(get_environment(1), "DEFAULTS=a  c three|DOLLARS=$PLAIN ${PLAIN} $ $1 $(date) 5$|PROJECT=my-three|");
    assert_part(get_environment(2), "A=16|B=8|C=1.5|D=1000|E=1000|F=true|G=yes|I=010|");
    const struct tc_start_spec *words = &spec.nodes[3].start;
    assert_string_equal(join(words->command, words->argument_count), "./node|--id|1|--peers=a,b|");
    assert_int_equal(words->healthy_interval_ns, 61500000000);
}

static void files_are_merged(void **state)
{
    load_cluster(put("c.lua", "return cluster { compose = { '" PROJECTS "merging/compose.yaml', setup = 'part' } }"));
    const struct tc_container_spec *first = &spec.nodes[0].start.container;
    assert_string_equal(spec.nodes[0].address, "10.5.0.2:1");
    assert_string_equal(spec.nodes[2].address, "merging-node2-2:7100");
    assert_string_equal(get_environment(0), "A=changed|B=node1|C=override|");
    assert_string_equal(join(first->names.row, first->names.count), "own|node1|merging-node1-1|seed|");
    assert_string_equal(first->user, "first");
    assert_part(first->mounts[0].source, "/merging/base/keys");
    assert_string_equal(first->mounts[1].source, "/srv");
    assert_null(spec.nodes[1].start.command);
    assert_true(tc_nodeset_has(&spec.nodes[1].start.after, 0));
    assert_string_equal(spec.setup[0].container.image, "tool:part");
}

static void roles_are_inferred(void **state)
{
    static const char *const rows[][2] = {
        {"services: {n10: &n {image: x, ports: ['1:7'], restart: always}, n9: *n, client: *n, grafana: {image: g}}",
         "n9, n10; port between replicas: 7 (from `ports`); load: client; not started: grafana; ignored: ports, "
         "restart"},
        {"services: {a: &n {image: x, environment: ['ALL=a:7,b:7,c:7', 'RPC=a:5']}, b: *n, c: *n, d: *n}",
         "a, b, c; port between replicas: 7 (from the peer addresses); load: d"},
        {"services: {boss: {image: x, command: lead}, n1: &n {image: x, command: 'follow boss:7'}, n2: *n}",
         "boss, n1, n2; port between replicas: 7 "},
        {"services: {app1: &a {image: a}, app2: *a, node1: &n {image: x, command: --rpc-port 5 --port=7}, node2: *n}",
         "node1, node2; port between replicas: 7 (from the command"},
        {"services: {n1: &n {image: x, volumes: ['./sub:/etc/n']}, n2: *n}", "replicas: 71, 72 (from the peer"},
        {"name: p\nservices: {n: {image: x, expose: [7, 8], scale: 2}}",
         "p-n-1, p-n-2; port between replicas: 7 (a guess among 7, 8"},
        {PAIR("depends_on: {keys: &c {condition: service_completed_successfully}}") " keys: {image: x, depends_on: "
                                                                                    "{z: *c}}\n z: {image: x}",
         "load: no service; set-up: z, keys"},
        {PAIR("depends_on: [key-gen]") " key-gen: {image: k}", "set-up: key-gen"},
        {"services: {n1: &n {image: x, expose: [7], environment: ['A=hub:5', 'B=registry']}, n2: *n, hub: &x {image: "
         "x}, registry: *x}",
         "beside the replicas: hub, registry"},
        {PAIR("command: 'client1:5 client2:5'") " client1: &c {image: c}\n client2: *c\n client3: *c",
         "with the load: client3; not started: client2 (client1 and client2 both listen on port 5"},
    };
    put("sub/other.yml", "services: {n3: {command: 'n1:9 n2:9'}}");
    put("sub/peers.json", "[\"n1:71\", \"n2:72\"]");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        load_cluster(put("a.yml", rows[i][0]));
        assert_part(tc_compose_join_notes(&spec), rows[i][1]);
    }
}

/* Four replicas with the anchor n, and further services. */
#define FOUR(others)                                                                                                   \
    "services: {n1: &n {image: x, expose: [7], volumes: ['./sub/a:/a']}, n2: *n, n3: *n, n4: *n, " others "}"

static void followers_sides_and_doubts_are_inferred(void **state)
{
    static const char *const rows[][2] = {
        {FOUR("seed: *n"), "from id 4: seed; load: no service; question: does seed vote? To answer"},
        {FOUR("extra: *n"), "replicas = { \"extra\", \"n1\","},
        {"services: {seed: &n {image: x, expose: [7]}, n1: *n, n2: *n, n3: *n}", "0 to 3: n1, n2, n3, seed;"},
        {"services: {n1: &n {image: x, ports: [6060, 26656]}, n2: *n}", "26656 (from `ports`)"},
        {"services: {n1: &n {image: x, ports: [6, 7]}, n2: *n}", "reach n1 on port 6, 7 or another?"},
        {PAIR("healthcheck: {test: nc localhost 7}"), "reach n2 on port 7 or another?"},
        {FOUR("genesis: {image: g, volumes: ['./sub:/all']}"), "set-up: genesis"},
        {FOUR("genesis: {image: g, volumes: ['./sub:/all'], expose: [80]}"), "beside the replicas: genesis"},
        {FOUR("kms: {image: k, network_mode: 'service:n2'}"), "side services: n2 (kms);"},
        {FOUR("w1: {<<: *n, expose: [8], depends_on: [n1]}, w2: {<<: *n, expose: [8], depends_on: [n2]},"
              "w3: {<<: *n, expose: [8], depends_on: [n3]}, w4: {<<: *n, expose: [8], depends_on: [n4]}"),
         "side services: n1 (w1), n2 (w2), n3 (w3), n4 (w4);"},
        {"services: {node1: &n {image: x, expose: [7]}, node2: *n, s1: {image: s, command: 'node1:7'},"
         "s2: {image: s, command: 'node2:7'}}",
         "load: s1; with the load: s2"},
    };
    load_cluster(put("a.yml", FOUR("seed: *n")));
    assert_true(spec.has_base_question);
    load_cluster(put("a.yml", FOUR("")));
    assert_false(spec.has_base_question);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        load_cluster(put("a.yml", rows[i][0]));
        assert_part(tc_compose_join_notes(&spec), rows[i][1]);
    }
}

static void settings_for_the_replicas_need_not_know_a_follower(void **state)
{
    put("a.yml", FOUR("n0: *n"));
    load_cluster(put("c.lua", "return cluster { n = 4, powers = { 2, 1, 1, 1 },\n"
                              "key = function(id) return ({ 'a', 'b', 'c', 'd' })[id + 1] .. '.pem' end,\n"
                              "compose = { 'a.yml', replicas = { 'n1', 'n2', 'n3', 'n4' },\n"
                              "port = function(id) return ({ 1, 2, 3, 4 })[id + 1] end } }"));
    assert_int_equal(tc_cluster_voters(&spec.cluster), 4);
    assert_true(spec.nodes[4].is_follower);
    assert_string_equal(spec.nodes[4].address, "n0:7");
    assert_null(strstr(tc_compose_join_notes(&spec), "question"));
    load_cluster(put("c.lua", "return cluster { compose = { 'a.yml', followers = { 'n1', 'n2' } } }"));
    assert_int_equal(spec.cluster.f, 0);
    assert_string_equal(spec.nodes[3].name, "n1");
}

/* A cluster file keeps the replicas and ids with which it worked in any release. */
static void evidence_overrules_the_names_of_services(void **state)
{
#define PEERS(more, others)                                                                                            \
    "services: {n1: &n {image: x, command: python3 a.py, environment: ['ALL=boot:7,n1:7,n2:7,n3:7,n4:7'" more          \
    "]}, n2: *n, n3: *n, n4: *n, " others "}"
#define NUMBERED                                                                                                       \
    "services: {boot: &n {image: x, expose: [7], command: a 1}, n2: {<<: *n, command: a 2},"                           \
    "n3: {<<: *n, command: a 3}, n4: {<<: *n, command: a 4}, n5: {<<: *n, command: a 5}}"
#define STATED "compose = { 'a.yml', replicas = { 'n1', 'n2', 'n3', 'n4' } }"
    static const char *const rows[][3] = {
        {FOUR("boot: *n"), "compose = 'a.yml', key = function(id) return 'n' .. id .. '.key' end", "0 to 4: boot, n1,"},
        {FOUR("boot: *n"), "compose = 'a.yml', key = function(id) return 'n' .. id + 1 end", "from id 4: boot"},
        {FOUR("boot: {<<: *n, volumes: ['./k0:/k']}"),
         "compose = 'a.yml', key = function(id) return 'k' .. id .. '/key' end", "0 to 4: boot, n1,"},
        {NUMBERED, "compose = 'a.yml', key = function(id) return 'k/' .. id + 1 .. '.key' end", "0 to 4: boot, n2,"},
        {NUMBERED, "compose = 'a.yml', key = function(id) return 'k/' .. id + 2 .. '.key' end", "from id 4: boot"},
        {NUMBERED, "compose = 'a.yml', n = 5", "0 to 4: boot, n2,"},
        {NUMBERED, "compose = 'a.yml'", "from id 4: boot"},
        {PEERS("", "boot: *n"), "compose = 'a.yml'", "0 to 4: boot, n1,"},
        {PEERS("", "boot: *n"), "compose = 'a.yml', n = 4", "from id 4: boot"},
        {PEERS("", "boot: *n"), "compose = 'a.yml', key = function(id) return 'n' .. id + 1 end", "from id 4: boot"},
        {PEERS(", 'VOTERS=n1,n2,n3,n4'", "boot: *n"), "compose = 'a.yml'", "from id 4: boot"},
        {PEERS(", 'VOTERS=4'", "boot: *n"), "compose = 'a.yml'", "from id 4: boot"},
        {PEERS("", "boot: {<<: *n, command: python3 a.py --follow}"), "compose = 'a.yml'", "from id 4: boot"},
        {PEERS("", "n5: {<<: *n, command: python3 -m http.server 80}"), STATED, "not started: n5"},
        {PEERS("", "n5: {<<: *n, command: python3 a.py web --port 80}"), STATED, "not started: n5"},
        {PEERS(", 'WORKERS=4'", "boot: *n"), "compose = 'a.yml'", "0 to 4: boot, n1,"},
        {PEERS(", 'WATCHERS=boot'", "boot: *n"), "compose = 'a.yml'", "from id 4: boot"},
        {PEERS(", 'X=1'", "boot: {<<: *n, environment: ['ALL=boot:7,n1:7,n2:7,n3:7,n4:7', 'X=0']}"),
         "compose = 'a.yml'", "from id 4: boot"},
        {FOUR("boot: {<<: *n, command: --no-vote}"), "compose = 'a.yml', log = function(id) return 'n' .. id end",
         "from id 4: boot"},
        {PEERS("", "n5: {<<: *n, command: python3 learner.py}"), STATED, "from id 4: n5"},
        {PEERS("", "n5: {<<: *n, command: python3 a.py follow}"), STATED, "from id 4: n5"},
    };
    char text[200];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        put("a.yml", rows[i][0]);
        snprintf(text, sizeof text, "return cluster { %s }", rows[i][1]);
        load_cluster(put("c.lua", text));
        assert_part(tc_compose_join_notes(&spec), rows[i][2]);
    }
}

/* init writes these settings into the cluster file. */
static void stating_the_guessed_roles_changes_nothing(void **state)
{
    static const char *const rows[][2] = {
        {FOUR("seed: *n, client: {image: c}"), "followers = { \"seed\" }, load = \"client\""},
        {FOUR("client1: &c {image: c}, client2: *c"), "\"n4\" }, followers = false } }"},
        {"services: {n: {image: x, expose: [7], scale: 4}}", "replicas = { \"n\" }"},
        {"services: {node1: {image: x, expose: [7], command: 'app1:5'}, app1: &a {image: a},"
         "node2: {image: x, expose: [7], command: 'app2:5'}, app2: *a}",
         "beside = { [\"node1\"] = { \"app1\" }, "},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char guessed[600], text[600] = "return cluster { compose = { 'a.yml'";
        load_cluster(put("a.yml", rows[i][0]));
        snprintf(guessed, sizeof guessed, "%s", tc_compose_join_notes(&spec));
        char *question = strstr(guessed, "; question");
        if (question)
            *question = '\0';
        for (const char *role = spec.base_roles; *role; role += strlen(role) + 1)
            snprintf(text + strlen(text), sizeof text - strlen(text), ", %s", role);
        snprintf(text + strlen(text), sizeof text - strlen(text), " } }");
        assert_part(text, rows[i][1]);
        load_cluster(put("c.lua", text));
        assert_string_equal(tc_compose_join_notes(&spec), guessed);
    }
}

static void side_services_start_in_order(void **state)
{
    static const char *const mistakes[][2] = {
        {"compose = { 'a.yml', beside = { 'db1' } }", "beside: expected the services of each node"},
        {"compose = { 'a.yml', beside = { db2 = 'db1' } }", "one of the nodes node1, node2, found db2"},
        {"compose = 'a.yml', beside = { { start = 'x' } }", "a side service needs a name"},
        {"compose = 'a.yml', load = { start = 'x', beside = { { name = 'y', start = 'y' } } }", "move it to setup"},
        {"compose = 'a.yml', follower = true", "found a follower with id 0"},
    };
    char text[200];
    put("a.yml", "services: {node1: {image: x, expose: [7], command: 'app1:5'}, app1: {image: a, command: 'db1:6'},"
                 "node2: {image: x, expose: [7], command: 'app2:5'}, app2: {image: a, command: 'db2:6'},"
                 "db1: &d {image: postgres}, db2: *d, kms1: {image: k, command: 'node1:9'},"
                 "kms2: {image: k, command: 'node2:9'}}");
    load_cluster(put("c.lua", "return cluster { compose = 'a.yml', beside = { './worker' } }"));
    const struct tc_start_spec *start = &spec.nodes[1].start;
    assert_true(start->side_count == 3 && start->beside_count == 1 && spec.setup_count == 0);
    assert_string_equal(start->sides[0]->name, "db2");
    assert_true(start->sides[0]->ready_port == 6 && start->sides[1]->ready_port == 5);
    assert_true(start->sides[2]->needed_port == 9 && start->sides[2]->is_optional);
    load_cluster(put("c.lua", "return cluster { compose = { 'a.yml', beside = { node2 = { 'app1' } } } }"));
    assert_true(spec.nodes[0].start.side_count == 0 && start->side_count == 1);
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        snprintf(text, sizeof text, "return cluster { %s }", mistakes[i][0]);
        assert_refused(put("c.lua", text), mistakes[i][1]);
    }
}

static void other_services_are_steps(void **state)
{
    load_cluster(
        put("a.yml", PAIR("depends_on: [redis]") " redis: {image: r, expose: [5]}\n client: {image: c, scale: 2}"));
    assert_int_equal(spec.setup_count, 2);
    assert_true(spec.setup[0].runs == TC_RUNS_THROUGHOUT && spec.setup[0].ready_port == 5 &&
                !spec.setup[0].is_optional);
    assert_int_equal(spec.setup[1].runs, TC_RUNS_WITH_LOAD);
    load_cluster(put("c.lua", "return cluster { compose = 'a.yml', load = false }"));
    assert_int_equal(spec.setup_count, 1);
    load_cluster(put("c.lua", "return cluster { compose = { 'a.yml', load = false, without = 'redis' } }"));
    assert_int_equal(spec.setup_count, 0);
    assert_refused(put("c.lua", "return cluster { compose = 'a.yml', setup = { { start = 'x', ready = 5 } } }"),
                   "c.lua:1: setup[1]: ready and healthy need");
}

static void mistakes_have_file_line_and_reason(void **state)
{
    static const char *const rows[][2] = {
        {"", "a.yml:1: expected a Compose file with `services`"},
        {"- a", "a.yml:1: a Compose file: expected a mapping"},
        {"services:\n\tn: 1", "a.yml:2: not valid YAML"},
        {"a: 1\nb: \xff", "a.yml:2: not valid YAML"},
        {"a: &a [*a]", "a.yml:1: *a: no anchor"},
        {"a: &a [1,1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]\n"
         "d: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c,*c]\ne: [*d,*d,*d,*d,*d,*d,*d,*d,*d,*d]",
         "a.yml:5: more than 100000 values"},
        {"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[", "a.yml:1: nested more than 64"},
        {"include: [a.yml]", "a.yml:1: include: a file includes itself"},
        {"services: {n: {image: x}}", "a.yml:1: cannot tell which services are the replicas"},
        {"services:\n n1: {image: x}\n n2: {image: x}", "a.yml:2: cannot tell on which port n1"},
        {PAIR("image: y"), "a.yml:3: the key 'image' is given twice"},
        {PAIR("user: '${TC_UNSET:?why}'"), "a.yml:3: the variable TC_UNSET needs a value (why)"},
        {PAIR("user: '${A'"), "a.yml:3: ${ is not closed"},
        {PAIR("extends: n2"), "a.yml:3: extends: n2 extends itself"},
        {PAIR("depends_on: [n2]"), "a.yml:3: depends_on: n2 depends on itself"},
        {PAIR("depends_on: [db]"), "a.yml:3: n2 depends on db, which is no service"},
        {PAIR("depends_on: [db]") " db: {image: db, depends_on: [n1]}", "a.yml:4: db needs n1, but has to start"},
        {PAIR("command: 'a:5 b:5'") " a: {image: a}\n b: {image: b}", "a.yml:5: a and b both listen on port 5"},
        {PAIR("command: '10.0.0.1:5 10.0.0.2:6'") " a: {image: a, " AT(1) "}\n b: {image: b, " AT(2) "}",
         "a.yml:5: a and b are dialled at their addresses"},
        {PAIR("env_file: sub"), "a.yml:3: cannot read sub: not a regular file"},
        {PAIR("env_file: bad.env"), "bad.env:2: the quote \" is not closed"},
        {PAIR("ports: [70000]"), "a.yml:3: ports: expected a port"},
        {PAIR("scale: 1000"), "a.yml:3: replicas: expected a number"},
        {PAIR("volumes: ['v:/v']"), "a.yml:3: v is not defined"},
        {PAIR("working_dir: app"), "a.yml:3: workdir: expected an absolute path"},
        {PAIR("") " db: {image: d, working_dir: app}", "a.yml:4: workdir: expected"},
        {PAIR("network_mode: 'service:n1'"), "a.yml:3: n2 cannot run in a laboratory"},
        {PAIR("secrets: [s]") "secrets: {s: {external: true}}", "a.yml:4: n2 cannot run in a laboratory"},
    };
    put("bad.env", "A=1\nB=\"x\n");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_refused(put("a.yml", rows[i][0]), rows[i][1]);
    put("a.yml", "services:\n n1: {image: x}\n n2: {image: x}");
    assert_refused(put("sub/c.lua", "return cluster { compose = '../a.yml' }"), "{ \"a.yml\", port = 7000 }");
    assert_int_equal(truncate("a.yml", 2 << 20), 0);
    assert_refused("a.yml", "larger than 1048576 bytes");
}

static void files_of_windows_are_read_and_values_hidden(void **state)
{
    char shown[32];
    put(".env", "\xEF\xBB\xBFTC_TOKEN=hunter2\r\n");
    load_cluster(put("it's.YAML", "\xEF\xBB\xBFservices:\r\n n1: &n\r\n  image: x\r\n  expose: [7]\r\n"
                                  "  command: -t$TC_TOKEN\r\n n2: *n\r\n"));
    assert_string_equal(spec.nodes[1].start.command, "-thunter2");
    assert_string_equal(tc_compose_hide_secrets(&spec, "-thunter2", shown, sizeof shown), "-t${TC_TOKEN}");
    assert_string_equal(tc_compose_hide_secrets(&spec, "-thunter2", shown, 5), "-t${");
}

static void the_program_is_found_in_its_mount(void **state)
{
    char path[PATH_MAX];
    struct tc_error err = {0};
    put("node", "not the one that runs");
    put("sub/node", "");
    load_cluster(put("a.yml", PAIR("command: ./node, working_dir: /app, volumes: ['./sub:/app', '.:/ap']")));
    assert_int_equal(tc_cluster_find_program(&spec, 1, "", path, &err), 0);
    assert_part(path, "/sub/node");
}

#define IN_FOLDER(test) cmocka_unit_test_setup_teardown(test, enter_folder, leave_folder)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_FOLDER(paths_stay_relative_to_their_file),
        IN_FOLDER(mistakes_of_cluster_files_name_their_file),
        IN_FOLDER(variables_are_those_of_compose),
        IN_FOLDER(files_are_merged),
        IN_FOLDER(the_program_is_found_in_its_mount),
        IN_FOLDER(roles_are_inferred),
        IN_FOLDER(mistakes_have_file_line_and_reason),
        IN_FOLDER(files_of_windows_are_read_and_values_hidden),
        IN_FOLDER(followers_sides_and_doubts_are_inferred),
        IN_FOLDER(evidence_overrules_the_names_of_services),
        IN_FOLDER(stating_the_guessed_roles_changes_nothing),
        IN_FOLDER(settings_for_the_replicas_need_not_know_a_follower),
        IN_FOLDER(side_services_start_in_order),
        IN_FOLDER(other_services_are_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
