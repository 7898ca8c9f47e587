// Writes edges.tsv: encoding, type, bytes, and the value as turncoat shows it, or "?" and what it must name as unknown.
// As src/main.rs of a crate like that of make.rs, with serde_bytes 0.11, serde_repr 0.1 and a default feature "wire":
//     cargo run > edges.tsv
#![allow(dead_code)]
use bincode::Options;

include!("edges.rs");

macro_rules! encode {
    (serde, $v:expr) => {
        vec![
            ("bincode", bincode::serialize($v).unwrap()),
            ("bincode-varint", bincode::options().serialize($v).unwrap()),
            ("bcs", bcs::to_bytes($v).unwrap()),
        ]
    };
    (borsh, $v:expr) => { vec![("borsh", borsh::to_vec($v).unwrap())] };
    (scale, $v:expr) => { vec![("scale", Encode::encode($v))] };
}

macro_rules! sample {
    ($($library:ident)+, $name:ident, $value:expr, $shown:expr) => {
        let value: $name = $value;
        $(for (encoding, bytes) in encode!($library, &value) {
            let digits: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
            println!("{encoding}\t{}\t{digits}\t{}", stringify!($name), $shown.replace('\'', "\""));
        })+
    };
}

fn main() {
    sample!(serde borsh scale, ForTests, ForTests::C(7), "{'A':null,'B':null,'C':7}");
    sample!(serde scale, Skipped, Skipped::B(7), "{'A':null,'B':7,'C':null}");
    sample!(serde borsh scale, Numbered, Numbered::B(7), "{'A':null,'B':7,'C':null,'D':null}");
    sample!(serde borsh scale, Numbered, Numbered::C(7), "{'A':null,'B':null,'C':7,'D':null}");
    sample!(serde borsh scale, Numbered, Numbered::D, "{'A':null,'B':null,'C':null,'D':true}");
    sample!(serde borsh scale, Cached, Cached { a: 1, cache: 9, b: 2 }, "{'a':1,'b':2}");
    sample!(serde, OneWay, OneWay { a: 1, b: 2 }, "{'b':2}");
    let a = Signed { data: Signed { data: 300, by: 1 }, by: 2 };
    sample!(serde borsh scale, Generic, Generic { a, b: Either::Right(vec![Signed { data: -1, by: 3 }]), c: (4, 5) },
        "{'a':{'data':{'data':300,'by':1},'by':2},'b':{'Left':null,'Right':{'value':[{'data':-1,'by':3}]}},'c':{'_0':4,'_1':5}}");
    sample!(borsh scale, Sizes, Sizes { a: Digest([1, 2]), b: Digest([3, 4, 5]) }, "{'a':'0102','b':'030405'}");
    sample!(serde scale, Results, Results { good: Ok(1), bad: Err(2) }, "{'good':{'Ok':1,'Err':null},'bad':{'Ok':null,'Err':2}}");
    sample!(borsh, Results, Results { good: Ok(1), bad: Err(2) }, "{'good':{'Err':null,'Ok':1},'bad':{'Err':2,'Ok':null}}");
    sample!(serde scale, Times, Times { wait: Duration::new(300, 5), span: 1..9 },
        "{'wait':{'secs':300,'nanos':5},'span':{'start':1,'end':9}}");
    sample!(serde, Date, Date { at: SystemTime::UNIX_EPOCH + Duration::new(9, 8) }, "{'at':{'secs':9,'nanos':8}}");
    sample!(serde borsh scale, NotZero, NotZero { a: NonZeroU64::new(300).unwrap(), b: NonZeroU16::new(2) }, "{'a':300,'b':2}");
    let (a, b, c) = ("10.0.0.1:7000".parse().unwrap(), "[fe80::1]:80".parse().unwrap(), "1.2.3.4".parse().unwrap());
    sample!(serde borsh, Addresses, Addresses { a, b, c }, concat!("{'a':{'V4':{'ip':'0a000001','port':7000},'V6':null},",
        "'b':{'V4':null,'V6':{'ip':'fe80000000000000…','port':80}},'c':{'V4':'01020304','V6':null}}"));
    let vote = votes::Vote { id: votes::Id(1), block: blocks::Id([2, 3, 4, 5]) };
    sample!(serde borsh scale, Modules, Modules { vote, voter: votes::Id(6) }, "{'vote':{'id':1,'block':'02030405'},'voter':6}");
    sample!(serde borsh scale, Computed, Computed { a: [1, 2, 3], b: [4, 5], c: [6, 7] }, "{'a':'010203','b':[4,5],'c':'0607'}");
    sample!(serde borsh scale, Text, Text { text: "a\0b".into() }, "{'text':'a\\u0000b'}");
    sample!(serde borsh, Chain, Chain { next: Some(Box::new(Chain { next: None })) }, "{'next':{'next':null}}");
    sample!(serde, Raw, Raw { a: [1, 2], b: Some(vec![3]), c: serde_bytes::ByteArray::new([4]) }, "{'a':'0102','b':'03','c':'04'}");
    sample!(serde, Coded, Coded { code: Code::B }, "{'code':'B'}");
    sample!(serde, Small, Small { n: 7 }, "{'value':7}");
    sample!(serde, Sparse, Sparse { a: None, b: 0 }, "?skip_serializing_if");
    sample!(serde, Keyed, Keyed { key: Key([1, 2]) }, "?own impl Serialize");
}
