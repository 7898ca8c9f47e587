// The messages of node.py's dialect "bincode".
struct Signed {
    body: Body,
    mac: String,
}

enum Body {
    Offer(Offer),
    Echo(Vote),
    Ready(Vote),
}

struct Offer {
    who: u8,
    at: u64,
    of: String,
    text: String,
}

struct Vote {
    who: u8,
    at: u64,
    of: String,
}
