//! commonware-adapter ed25519|threshold: answers the requests of reference/manual/adapters.md with Commonware's own code.
mod codec;
mod link;
mod signer;

use codec::{from_text, to_text};
use commonware_consensus::simplex::scheme::Scheme;
use commonware_cryptography::sha256::Digest;
use commonware_runtime::{Clock, Runner, deterministic};
use link::Connection;
use serde_json::{Value, json};
use simplex_host::{KEYS, ed25519, threshold};
use std::{collections::HashMap, io::BufRead};

struct Adapter<S> {
    context: deterministic::Context,
    connections: HashMap<usize, Connection>,
    members: Vec<S>,
    stranger: S,
}

fn read_number(number: &Value) -> Option<usize> {
    number.as_u64()?.try_into().ok()
}

impl<S: Scheme<Digest>> Adapter<S> {
    /// The lowest bit of a stream's number is 0 for the bytes of the replica that dialled.
    fn answer_link(&mut self, op: &str, stream: usize, request: &Value) -> Option<Value> {
        let (id, side) = (stream >> 1, stream & 1);
        Some(match op {
            "read" => {
                let (from, to) = (read_number(&request["from"])?, read_number(&request["to"])?);
                let connection = self.connections.entry(id).or_insert_with(|| Connection::new(&self.context, from, to));
                let (messages, onwards) = connection.read(side, &from_text(&request["bytes"])?);
                let decode =
                    |m: &Vec<u8>| codec::decode(m, !S::is_attributable()).unwrap_or_else(|| codec::wrap_raw("Unknown", m));
                Value::from_iter([("messages", messages.iter().map(decode).collect()), ("bytes", to_text(&onwards))])
            }
            "write" => {
                let bytes = self.connections.get_mut(&id)?.write(1 - side, codec::encode(&request["message"]));
                json!({ "bytes": to_text(&bytes) })
            }
            _ => json!({ "closed": self.connections.remove(&id).is_some() }),
        })
    }

    /// Commonware refuses to combine too few shares. The first one then stands for their sum: it is a point of the curve, too.
    fn aggregate(&self, over: &[u8], shares: &Value) -> Option<Vec<u8>> {
        let read = |share: &Value| Some((read_number(&share["node"])?, from_text(&share["signature"])?));
        let shares: Vec<_> = shares.as_array()?.iter().map(read).collect::<Option<_>>()?;
        let whole = signer::aggregate(&self.members[0], &shares).or_else(|| Some(shares.first()?.1.clone()));
        Some(whole.unwrap_or_else(|| signer::sign(&self.stranger, over)))
    }

    /// Handshakes carry the time of day, and allow a few seconds of error.
    async fn follow_clock(&self) {
        if let Some(lag) = self.context.current().elapsed().ok().filter(|lag| lag.as_secs() > 0) {
            self.context.sleep(lag).await;
        }
    }

    fn answer(&mut self, request: &Value) -> Option<Value> {
        let op = request["op"].as_str()?;
        if let Some(stream) = read_number(&request["stream"]) {
            return self.answer_link(op, stream, request);
        }
        let (over, signature) = (from_text(&request["bytes"]), from_text(&request["signature"]));
        let (node, scheme) = (read_number(&request["node"]), &self.members[0]);
        Some(match op {
            "sign" => json!({ "signature": to_text(&signer::sign(self.members.get(node?)?, &over?)) }),
            "sign_as_stranger" => json!({ "signature": to_text(&signer::sign(&self.stranger, &over?)) }),
            "aggregate" => json!({ "signature": to_text(&self.aggregate(&over?, &request["shares"])?) }),
            "verify" => json!({ "valid": signer::verify(scheme, node?, &over?, &signature?) == Some(true) }),
            "verify_certificate" => json!({ "valid": signer::verify_certificate(scheme, &over?, &signature?) == Some(true) }),
            _ => json!({}),
        })
    }
}

/// The tokio runtime would lock a folder in /tmp, whose name is the same in two runs with one seed.
fn serve<S: Scheme<Digest>>(make_scheme: fn(usize, bool) -> S) {
    deterministic::Runner::default().start(async |context| {
        let members = (0..KEYS.len()).map(|id| make_scheme(id, false)).collect();
        let mut adapter = Adapter { context, connections: HashMap::new(), members, stranger: make_scheme(0, true) };
        for line in std::io::stdin().lock().split(b'\n').map_while(Result::ok) {
            adapter.follow_clock().await;
            let answer = String::from_utf8_lossy(&line).parse().ok().and_then(|request| adapter.answer(&request));
            let text = answer.unwrap_or_else(|| json!({ "error": "the request lacks a field" })).to_string() + "\n";
            print!("{text}");
        }
    })
}

fn main() {
    if std::env::args().nth(1).as_deref() == Some("threshold") { serve(threshold) } else { serve(ed25519) }
}
