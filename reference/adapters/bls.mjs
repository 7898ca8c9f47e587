// An adapter that signs and verifies with BLS12-381, as Ethereum's validators do, for nodes that hold many keys each.
//
//   node bls.mjs DIRECTORY      DIRECTORY/N has the secret keys of node N, one on a line, in hexadecimal digits
//
// The bytes of a request are the signer's public key (48 bytes) and then the message. Only traitors need a file.
// It needs the package @chainsafe/blst. tests/targets/lodestar is a cluster that uses this adapter.
import { existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import blst from "@chainsafe/blst";

const KEY_SIZE = 48;
const directory = process.argv[2];
const nodes = []; // for each node, its secret keys by their public keys

function readKeys(path) {
  const lines = existsSync(path) ? readFileSync(path, "utf8").split(/\s+/).filter(Boolean) : [];
  return new Map(lines.map((line, i) => {
    if (!/^(0x)?[0-9a-f]{64}$/i.test(line)) throw new Error(`${path}: key ${i + 1} does not have 64 hexadecimal digits`);
    const secret = blst.SecretKey.fromBytes(Buffer.from(line.slice(-64), "hex"));
    return [Buffer.from(secret.toPublicKey().toBytes()).toString("hex"), secret];
  }));
}

function split(request) {
  const bytes = Buffer.from(request.bytes, "base64");
  return [bytes.subarray(0, KEY_SIZE), bytes.subarray(KEY_SIZE)];
}

const operations = {
  start({ replicas }) {
    if (!directory || !existsSync(directory)) throw new Error(`expected a directory of keys as the argument, found ${directory}`);
    for (let node = 0; node < replicas; node++) nodes[node] = readKeys(`${directory}/${node}`);
    return {};
  },
  sign(request) {
    const [key, message] = split(request);
    const secret = nodes[request.node]?.get(key.toString("hex"));
    if (!secret) throw new Error(`${directory}/${request.node} lacks the secret key of 0x${key.toString("hex", 0, 8)}…`);
    return { signature: Buffer.from(secret.sign(message).toBytes()).toString("base64") };
  },
  verify(request) {
    const [key, message] = split(request);
    try {
      const signature = blst.Signature.fromBytes(Buffer.from(request.signature, "base64"));
      return { valid: blst.verify(message, blst.PublicKey.fromBytes(key), signature) };
    } catch {
      return { valid: false }; // no point of the curve
    }
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  let answer;
  try {
    const request = JSON.parse(line);
    if (!Object.hasOwn(operations, request.op)) throw new Error(`this adapter only signs and verifies; it was asked to ${request.op}`);
    answer = operations[request.op](request);
  } catch (error) {
    answer = { error: error.message };
  }
  console.log(JSON.stringify(answer));
}
