//! Tests of the prefix and the header that identify a record's schema.

use klamm_schema_registry::framing::{SchemaId, frame, split};

#[test]
fn prefix_is_a_zero_and_a_big_endian_id() {
    assert_eq!(frame(258, b"x"), b"\0\0\0\x01\x02x");
    assert_eq!(split(b"\0\0\0\x01\x02x", None), Some((SchemaId::Id(258), b"x".into())));
    assert_eq!(split(b"\0\0\0\0\x01", None), Some((SchemaId::Id(1), b"".into())));
}

#[test]
fn other_data_has_no_id() {
    let small_long = 7_i64.to_be_bytes();
    for payload in [&b""[..], b"text!", b"\0\0\0\x01", b"\0\xff\xff\xff\xffx", &small_long, &[1; 20]] {
        assert_eq!(split(payload, None), None, "{payload:?}");
    }
}

#[test]
fn header_identifies_a_payload_without_prefix() {
    let header: Vec<u8> = (1..=17).collect();
    let (id, body) = split(b"\0\0\0\0\x01", Some(&header)).unwrap();
    assert_eq!(id.to_string(), "02030405-0607-0809-0a0b-0c0d0e0f1011");
    assert_eq!(&*body, b"\0\0\0\0\x01");
    assert_eq!(split(b"x", Some(b"\0\0\0\0\x09")), Some((SchemaId::Id(9), b"x".into())));
    assert_eq!(split(b"x", Some(&header[..16])), None);
}

#[test]
fn message_indexes_in_the_header_select_the_message() {
    let schema = super::proto3("message A { int32 a = 1; } message B { string b = 1; }");
    let header = [&[1; 17][..], b"\x02\x02"].concat();
    let (_, data) = split(b"\x0a\x01x", Some(&header)).unwrap();
    assert_eq!(schema.decode(&data).unwrap(), serde_json::json!({"b": "x"}));
}
