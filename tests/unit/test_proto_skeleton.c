/* The skeleton of a description that is made from a schema. */
#include "proto_fixture.h"

static const char schema_text[] =
    "syntax = 'proto3'; package demo; import 'gone.proto'; import 'google/protobuf/empty.proto';\n"
    "message Block { uint64 view_id = 1; bytes hash = 2; QuorumCert justify = 3; map<string, bytes> notes = 4; }\n"
    "message Proposal { Block block = 1; uint32 sender = 2; gone.Proof proof = 3; }\n"
    "message QuorumCert { bytes block_hash = 1; uint64 round = 2; repeated bytes signatures = 3; }\n"
    "message PreCommit { uint64 round = 1; int64 height = 2; bytes digest = 3; string nodeID = 4; }\n"
    "message Ping {}\n"
    "message Any { int32 type = 1; uint64 seq = 2; enum Type { NONE = 0; TYPE_PREPARE = 1; TYPE_COMMIT = 2; } }\n"
    "service Consensus { rpc ViewChange(stream QuorumCert) returns (google.protobuf.Empty);\n"
    "  rpc Prove(gone.Proof) returns (stream Ping); }";

static const char expected[] =
    "  says = {\n"
    "    -- Guessed from names. Uncomment and correct the entries of messages that replicas decide by.\n"
    "\n"
    "    -- A type's entry is for its messages wherever they occur, alone or inside of others.\n"
    "    -- [\"demo.Block\"] = nil,\n"
    "    --     view_id, hash, justify: QuorumCert, notes[]: NotesEntry\n"
    "    -- [\"demo.Proposal\"] = propose { view = \"block.view_id\", value = \"block.hash\", signer = \"sender\" },\n"
    "    --     block: Block, sender\n"
    "    -- [\"demo.QuorumCert\"] = certificate { view = \"round\", value = \"block_hash\" },\n"
    "    --     block_hash, round, signatures[]\n"
    "    -- [\"demo.PreCommit\"] = vote(\"precommit\", { view = \"round\", sequence = \"height\", value = \"digest\", "
    "signer = \"nodeID\" }),\n"
    "    --     round, height, digest, nodeID\n"
    "    -- [\"demo.Ping\"] = nil,\n"
    "    --     no fields\n"
    "    -- [\"demo.Any\"] = nil,\n"
    "    --     type, seq\n"
    "\n"
    "    -- If a field of demo.Any tells which message it is: type = { \"FIELD\", enum = \"demo.Any.Type\" }\n"
    "    -- NONE = nil,\n"
    "    -- TYPE_PREPARE = vote(\"prepare\", { sequence = \"seq\" }),\n"
    "    -- TYPE_COMMIT = vote(\"commit\", { sequence = \"seq\" }),\n"
    "\n"
    "    -- A method's entry is for its calls only.\n"
    "    -- [\"demo.Consensus.ViewChange\"] = view_change { view = \"round\" },\n"
    "    --     takes a stream of demo.QuorumCert, answers google.protobuf.Empty\n"
    "    -- [\"demo.Consensus.Prove\"] = nil,\n"
    "    --     takes a type that was not found, answers a stream of demo.Ping\n"
    "\n"
    "    -- Fields that cannot be used:\n"
    "    --     demo.Proposal.proof, of type gone.Proof: no file that was found declares its type\n"
    "  },\n";

static void test_rows(void **state)
{
    struct tc_schema *schema = load_text(schema_text);
    char text[4096];
    assert_int_equal(tc_proto_skeleton(schema, text, sizeof text), sizeof expected - 1);
    assert_string_equal(text, expected);
    tc_proto_codec.free(schema);
}

static void test_a_small_buffer(void **state)
{
    struct tc_schema *schema = load_text(schema_text);
    char text[11] = "";
    assert_int_equal(tc_proto_skeleton(schema, NULL, 0), sizeof expected - 1);
    assert_int_equal(tc_proto_skeleton(schema, text, sizeof text), sizeof expected - 1);
    assert_string_equal(text, "  says = {");
    tc_proto_codec.free(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows), cmocka_unit_test(test_a_small_buffer)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
