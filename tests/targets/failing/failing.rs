//! For tests/steps/dump: fails after four seconds, by a panic or, with an argument, by SIGABRT.

fn give_up(height: u32) {
    if std::env::args().len() > 1 {
        std::process::abort();
    }
    panic!("no block at height {height}");
}

fn main() {
    std::thread::sleep(std::time::Duration::from_secs(4));
    give_up(4711);
}
