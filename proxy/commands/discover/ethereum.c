/* Recognises validators of GoQuorum and Besu with QBFT. Their options may stand in a TOML file, too. */
#include "proxy/wire/keys/fields.h"
#include "recognise.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PIECE_SIZE ((size_t)1 << 20)   /* bytes of a file that are searched at a time */
#define SEARCH_MAX ((size_t)256 << 20) /* bytes of a file that are searched */
#define PEER_PORT  30303
#define RPC_PORT   8545

/* A process with its command line. */
struct node {
    const struct tc_inspected *process;
    const char *arguments;
    size_t len;
    const char *config_flag;
};

/* Reads the flag, or else that field of the configuration file. False: neither is given, and `value` is as it was. */
static bool read_option(const struct node *node, const char *flag, const char *field, char value[static TC_PATH_MAX])
{
    const char *given = tc_inspect_option(node->arguments, node->len, flag);
    const char *config = tc_inspect_option(node->arguments, node->len, node->config_flag);
    if (given || !config || !field)
        return given && snprintf(value, TC_PATH_MAX, "%s", given) > 0;
    char path[TC_PATH_MAX];
    size_t size, len = 0;
    tc_inspect_path(node->process, config, path);
    char *text = tc_inspect_file(node->process, path, TC_INSPECT_CONFIG_MAX, &size);
    char *found = text ? malloc(size + 1) : NULL;
    const bool is_read =
        found && tc_key_field_read((struct tc_slice){(uint8_t *)text, size}, field, (uint8_t *)found, &len, NULL) == 0;
    if (is_read)
        snprintf(value, TC_PATH_MAX, "%.*s", (int)len, found);
    free(found);
    free(text);
    return is_read;
}

static uint16_t read_port(const struct node *node, const char *flag, const char *field, uint16_t usual)
{
    char text[TC_PATH_MAX];
    if (!read_option(node, flag, field, text))
        return usual;
    return (uint16_t)strtoul(strrchr(text, ':') ? strrchr(text, ':') + 1 : text, NULL, 10);
}

static bool has_text(const struct tc_inspected *process, const char *path, const char *wanted)
{
    struct tc_process_question question = {TC_PROCESS_FILE, path, 0};
    char *piece = malloc(PIECE_SIZE);
    bool is_found = false;
    while (piece && !is_found && question.offset < SEARCH_MAX) {
        const ssize_t len = tc_inspected_read(process, &question, piece, PIECE_SIZE);
        if (len <= (ssize_t)strlen(wanted))
            break;
        is_found = memmem(piece, (size_t)len, wanted, strlen(wanted));
        question.offset += (size_t)len - strlen(wanted);
    }
    free(piece);
    return is_found;
}

/* Without a key of its own, the node has one at `below` in its data directory. */
static void set_key(const struct node *node, const char *given, const char *data, const char *below,
                    struct tc_program *program)
{
    char usual[2 * TC_PATH_MAX];
    snprintf(usual, sizeof usual, "%s/%s", data, below);
    if (given[0] || data[0])
        tc_inspect_path(node->process, given[0] ? given : usual, program->key);
}

/* Many chains call their program geth, but only GoQuorum's has this package. */
static bool recognise_goquorum(const struct node *node, struct tc_program *program)
{
    char path[TC_PATH_MAX], key[TC_PATH_MAX] = "", data[TC_PATH_MAX] = "";
    if (!read_option(node, "--datadir", "Node.DataDir", data) ||
        !tc_inspected_text(node->process, TC_PROCESS_PROGRAM, path, sizeof path) ||
        strncmp(basename(path), "geth", 4) != 0 || !has_text(node->process, path, "consensus/istanbul/qbft"))
        return false;
    (void)read_option(node, "--nodekey", NULL, key);
    set_key(node, key, data, "geth/nodekey", program);
    snprintf(program->protocol, sizeof program->protocol, "goquorum");
    program->peer_port = read_port(node, "--port", "Node.P2P.ListenAddr", PEER_PORT);
    program->rpc_port = read_port(node, "--http.port", "Node.HTTPPort", read_port(node, "--rpcport", NULL, RPC_PORT));
    return true;
}

static bool recognise_besu(const struct node *node, struct tc_program *program)
{
    static const char class[] = "org.hyperledger.besu.Besu";
    char genesis[TC_PATH_MAX], path[TC_PATH_MAX], key[TC_PATH_MAX] = "", data[TC_PATH_MAX] = "";
    if (!memmem(node->arguments, node->len, class, sizeof class) ||
        !read_option(node, "--genesis-file", "genesis-file", genesis))
        return false;
    tc_inspect_path(node->process, genesis, path);
    if (!has_text(node->process, path, "\"qbft\""))
        return false;
    (void)read_option(node, "--node-private-key-file", "node-private-key-file", key);
    (void)read_option(node, "--data-path", "data-path", data);
    set_key(node, key, data, "key", program);
    snprintf(program->protocol, sizeof program->protocol, "besu");
    program->peer_port = read_port(node, "--p2p-port", "p2p-port", PEER_PORT);
    program->rpc_port = read_port(node, "--rpc-http-port", "rpc-http-port", RPC_PORT);
    return true;
}

bool tc_recognise_qbft(const struct tc_inspected *process, const char *arguments, size_t len,
                       struct tc_program *program)
{
    return recognise_goquorum(&(struct node){process, arguments, len, "--config"}, program) ||
           recognise_besu(&(struct node){process, arguments, len, "--config-file"}, program);
}
