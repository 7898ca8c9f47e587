//! commonware-adapter ed25519|threshold: Commonware's own transport and signers, in an adapter of reference/adapters/rust.
mod codec;
mod link;
mod signer;

use commonware_consensus::simplex::scheme::Scheme;
use commonware_cryptography::sha256::Digest;
use commonware_runtime::{Clock, Runner, Supervisor, deterministic};
use simplex_host::{KEYS, ed25519, threshold};
use std::io::BufRead;
use turncoat_adapter::Adapter;

/// Handshakes carry the time of day, and allow a few seconds of error.
async fn follow_clock(context: &deterministic::Context) {
    if let Some(lag) = context.current().elapsed().ok().filter(|lag| lag.as_secs() > 0) {
        context.sleep(lag).await;
    }
}

/// The tokio runtime would lock a folder in /tmp, whose name is the same in two runs with one seed.
fn serve<S: Scheme<Digest>>(make_scheme: fn(usize, bool) -> S) {
    let members: Vec<_> = (0..KEYS.len()).map(|id| make_scheme(id, false)).collect();
    let (scheme, stranger) = (&members[0], &make_scheme(0, true));
    deterministic::Runner::default().start(async |context| {
        let mut adapter = Adapter::new()
            .json_codec(
                |bytes, _| Ok(codec::decode(bytes, !S::is_attributable()).ok_or("no message of Simplex")?),
                |message, _| Ok(codec::encode(message)),
            )
            .link(async |role, pipe| link::run(context.child("link"), role, pipe).await)
            .signer(
                |node, over| Ok(signer::sign(&members[node], &over.bytes)),
                |node, over, signature| signer::verify(scheme, node, &over.bytes, signature).or(Some(false)),
            )
            .stranger(|over| Ok(signer::sign(stranger, &over.bytes)))
            .aggregator(
                |shares, over| Ok(signer::aggregate(scheme, shares).unwrap_or_else(|| signer::sign(stranger, &over.bytes))),
                |_, over, signature| signer::verify_certificate(scheme, &over.bytes, signature).or(Some(false)),
            );
        for line in std::io::stdin().lock().split(b'\n').map_while(Result::ok) {
            follow_clock(&context).await;
            print!("{}", adapter.answer(&line));
        }
    })
}

fn main() {
    if std::env::args().nth(1).as_deref() == Some("threshold") { serve(threshold) } else { serve(ed25519) }
}
