//! Makes an adapter for turncoat from your program's own types, signer and transport.
//!
//! ```no_run
//! # #[derive(serde::Serialize, serde::Deserialize)] struct Message { view: u64 }
//! turncoat_adapter::Adapter::new().codec(|bytes| bincode::deserialize::<Message>(bytes), bincode::serialize).serve()
//! # .unwrap();
//! ```
//!
//! | In the protocol file  | Method of [`Adapter`]                                              |
//! |-----------------------|--------------------------------------------------------------------|
//! | `form = "standard"`   | [`standard`](Adapter::standard): your code also says what messages mean |
//! | `schema = adapter {}` | [`codec`](Adapter::codec), or `protobuf` with the feature of that name |
//! | `link = adapter {}`   | also [`link`](Adapter::link)                                       |
//! | `sign = adapter {}`   | [`signer`](Adapter::signer)                                        |
//! | `stranger = true`     | [`stranger`](Adapter::stranger)                                    |
//! | `aggregate = true`    | [`aggregator`](Adapter::aggregator)                                |
//!
//! A request for a part that you have not given is answered with an error. So is a request on which your code panics,
//! unless you build with `panic = "abort"`.
#![warn(missing_docs)]

mod codec;
mod link;
mod pipe;
mod signer;
mod standard;
mod step;
mod step_json;

pub use codec::Envelope;
pub use link::Role;
pub use pipe::Pipe;
#[doc(no_inline)]
pub use serde_json::json;
pub use signer::{Share, Signed};
pub use standard::{Preset, Standard};
pub use step::{Kind, STRANGER, Step, Vote};

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;
use std::io::{self, BufRead, Read, Write};
use std::os::fd::AsFd;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Any error of your code. turncoat shows its text.
pub type Error = Box<dyn std::error::Error>;
/// What your functions return, so that they can use `?`.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The longest message that turncoat reads.
const MESSAGE_BYTES_MAX: usize = 64 << 20;
const LINE_BYTES_MAX: usize = 8 * MESSAGE_BYTES_MAX;

/// Give it the parts that your protocol needs, and call [`serve`](Self::serve).
#[derive(Default)]
#[must_use]
pub struct Adapter<'a> {
    codec: Option<codec::Codec<'a>>,
    signer: signer::Signer<'a>,
    links: Option<link::Links<'a>>,
    form: Option<std::rc::Rc<standard::Form<'a>>>,
}

impl Adapter<'_> {
    /// Returns an adapter without any part.
    pub fn new() -> Self {
        Self::default()
    }

    /// Answers the requests on standard input until it ends. From now on, whatever your code prints goes to standard
    /// error, which turncoat saves as `adapter.log`.
    pub fn serve(mut self) -> io::Result<()> {
        let (mut input, mut output) = (io::stdin().lock(), take_stdout()?);
        loop {
            let mut line = Vec::new();
            match input.by_ref().take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut line)? {
                0 => return Ok(()),
                LINE_BYTES_MAX => return Err(io::Error::other("expected a request of less than 512 MiB")),
                _ => output.write_all(self.answer(&line).as_bytes())?,
            }
        }
    }

    /// Returns the line that answers one request, with its newline. This is for tests, or for a loop of your own.
    pub fn answer(&mut self, request: &[u8]) -> String {
        // Strings from a replica or an attack need not be UTF-8.
        let answer = catch_panic(|| self.dispatch(&String::from_utf8_lossy(request).parse()?));
        answer.unwrap_or_else(|why| json!({ "error": explain(&why) })).to_string() + "\n"
    }

    fn dispatch(&mut self, request: &Value) -> Result<Value> {
        let op = request["op"].as_str().ok_or("expected a request with \"op\"")?;
        match op {
            "start" => {
                let mut answer = json!({ "handshakes": self.links.is_some() });
                if let Some(form) = &self.form {
                    form.start(request, &mut answer)?;
                }
                Ok(answer)
            }
            "decode" | "encode" => require(self.codec.as_ref(), "codec")?.answer(op, request, self.form.is_some()),
            "open" | "read" | "write" | "close" => {
                require(self.links.as_mut(), "link")?.answer(op, request, require(self.codec.as_ref(), "codec")?)
            }
            _ => match &self.form {
                Some(form) => form.answer(op, request),
                None => self.signer.answer(op, request),
            },
        }
    }
}

fn take_stdout() -> io::Result<std::fs::File> {
    unsafe extern "C" {
        fn dup2(from: i32, to: i32) -> i32;
    }
    let output = io::stdout().as_fd().try_clone_to_owned()?;
    // SAFETY: dup2 touches no memory, and both descriptors stay open.
    if unsafe { dup2(2, 1) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(output.into())
}

fn catch_panic<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        Err(format!("panic: {}", text.unwrap_or("see adapter.log")).into())
    })
}

/// turncoat takes an empty text for no error.
fn explain(why: &Error) -> String {
    let text = why.to_string();
    if text.is_empty() { "an error without a text".into() } else { text }
}

fn require<T>(part: Option<T>, method: &str) -> Result<T> {
    part.ok_or_else(|| format!("this adapter has no {method}: see Adapter::{method}").into())
}

fn to_base64(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

fn read_bytes(object: &Value, name: &str) -> Result<Vec<u8>> {
    let bytes = object[name].as_str().and_then(|text| STANDARD.decode(text).ok());
    bytes.ok_or_else(|| format!("expected \"{name}\" in base64").into())
}

fn read_number<N: TryFrom<u64>>(object: &Value, name: &str) -> Result<N> {
    let number = object[name].as_u64().and_then(|number| number.try_into().ok());
    number.ok_or_else(|| format!("expected a number in \"{name}\"").into())
}
