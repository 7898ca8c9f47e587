// A peer on stock js-libp2p. compare_libp2p.py describes its arguments and commands.
import { createHash } from "node:crypto";
import { on } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";

import { gossipsub } from "@chainsafe/libp2p-gossipsub";
import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { privateKeyFromProtobuf } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import { mplex } from "@libp2p/mplex";
import { ping } from "@libp2p/ping";
import { tcp } from "@libp2p/tcp";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";

const [key, ...options] = process.argv.slice(2);
const node = await createLibp2p({
  privateKey: privateKeyFromProtobuf(Buffer.from(key, "hex")),
  addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: options.flatMap(option => ({ yamux, mplex })[option]?.() ?? []),
  connectionMonitor: { enabled: false },
  services: {
    identify: identify(),
    ping: ping(),
    pubsub: gossipsub({
      globalSignaturePolicy: options.includes("anonymous") ? "StrictNoSign" : "StrictSign",
      awaitRpcHandler: true,
      awaitRpcMessageHandler: true,
    }),
  },
});
const { pubsub } = node.services;
const messages = on(pubsub, "message");
const calls = new Map();
let other;

const hashData = data => createHash("sha256").update(data).digest("hex");

async function makeCall(protocols, size) {
  const stream = await node.dialProtocol(other, protocols);
  const parts = [];
  stream.sink([Buffer.alloc(size, Uint8Array.from(Array(251).keys()))]).catch(() => {});
  for await (const part of stream.source) parts.push(part.subarray());
  const answer = Buffer.concat(parts);
  return stream.status === "reset" ? "failed" : `${answer.length} ${hashData(answer)}`;
}

const commands = {
  connect: address => node.dial(multiaddr(address)).then(() => "done", () => "failed"),
  async join() {
    while (!(other = pubsub.getSubscribers("topic")[0]) || pubsub.streamsOutbound.size === 0) await setTimeout(5);
    return other.toString();
  },
  async ping() {
    await node.services.ping.ping(other);
  },
  async publish(kind, size) {
    await pubsub.publish("topic", Buffer.from(JSON.stringify({ kind, padding: "x".repeat(size) })));
  },
  async receive() {
    const { data, from } = (await messages.next()).value[0].detail;
    return `${JSON.parse(Buffer.from(data)).kind} ${hashData(data)} ${from ?? ""}`;
  },
  call(protocols, size) {
    calls.set(protocols, makeCall(protocols.split(","), Number(size)).catch(() => "failed"));
  },
  result: protocols => calls.get(protocols),
};

await node.handle(["/echo", "/held", "/reordered", "/dropped"], ({ stream }) => stream.sink(stream.source).catch(() => {}));
await node.handle("/reset", ({ stream }) => stream.source.next().then(() => stream.abort(new Error("reset"))));
pubsub.subscribe("topic");
console.log(`${node.getMultiaddrs()[0].toOptions().port} ${node.peerId}`);
for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...words] = line.split(" ");
  console.log(await commands[name](...words) ?? "done");
}
process.exit();
