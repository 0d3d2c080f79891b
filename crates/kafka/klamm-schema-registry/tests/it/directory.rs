//! Registers directories of schema files.

use std::fs;

use klamm_schema_registry::Registry;
use tempfile::TempDir;

const ORDER: &str = r#"{"type": "record", "name": "Order", "namespace": "shop", "doc": "für",
    "fields": [{"name": "lines", "type": {"type": "array", "items": "Line"}}]}"#;
const LINE: &str =
    r#"{"type": "record", "name": "shop.Line", "fields": [{"name": "sku", "type": "string"}]}"#;

fn directory(files: &[(&str, impl AsRef<[u8]>)]) -> TempDir {
    let directory = tempfile::tempdir().expect("a directory");
    for (name, content) in files {
        let path = directory.path().join(name);
        fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
        fs::write(path, content).expect("a file");
    }
    directory
}

/// Returns each subject with its references, or the error.
fn load(files: &[(&str, impl AsRef<[u8]>)]) -> Result<Vec<String>, String> {
    let mut registry = Registry::new();
    if let Err(error) = registry.register_directory(directory(files).path(), 0) {
        assert!(registry.versions().is_empty());
        return Err(error.to_string());
    }
    let described = registry.versions().into_iter().map(|version| {
        let references = version.references.iter().map(|it| format!(" {}={}", it.name, it.subject));
        format!("{}{}", version.subject, references.collect::<String>())
    });
    Ok(described.collect())
}

#[test]
fn avro_types_are_resolved_between_files() {
    let files =
        [("avro/a-value.avsc", ORDER), ("z/line.avsc.json", LINE), ("README.md", "#"), (".a.json", "{")];
    assert_eq!(load(&files).unwrap(), ["a-value shop.Line=line", "line"]);
}

#[test]
fn protobuf_imports_become_subjects() {
    let order = r#"syntax = "proto3"; import "common/money.proto"; import "google/protobuf/timestamp.proto";
        message Order { Money total = 1; google.protobuf.Timestamp at = 2; }"#;
    let files = [
        ("proto/orders-value.proto", order),
        ("proto/common/money.proto", "syntax = \"proto3\"; message Money { int64 cents = 1; }"),
        (
            "proto/refunds-value.proto",
            "syntax = \"proto3\"; import \"orders-value.proto\"; message R { Order o = 1; }",
        ),
    ];
    let expected = [
        "common/money.proto",
        "orders-value common/money.proto=common/money.proto",
        "orders-value.proto common/money.proto=common/money.proto",
        "refunds-value orders-value.proto=orders-value.proto",
    ];
    assert_eq!(load(&files).unwrap(), expected);
}

#[test]
fn json_refs_are_resolved_by_path_and_by_id() {
    let files = [
        (
            "a/user.schema.json",
            r#"{"anyOf": [{"$ref": "../b/city.json#/$defs/x"}, {"$ref": "https://e.test/zip"}]}"#,
        ),
        ("b/city.json", r#"{"$defs": {"x": {"type": "string"}}}"#),
        ("b/code.json", r#"{"$id": "https://e.test/zip", "type": "integer"}"#),
    ];
    assert_eq!(load(&files).unwrap(), ["city", "code", "user ../b/city.json=city https://e.test/zip=code"]);
}

#[test]
fn files_with_the_same_name_get_their_paths_as_subjects() {
    assert_eq!(load(&[("a/id.avsc", "\"int\""), ("b/id.avsc", "\"long\"")]).unwrap(), ["a/id", "b/id"]);
}

#[test]
fn encodings_and_line_endings_do_not_change_the_schema() {
    let guid = |content: &[u8]| {
        let (mut registry, files) = (Registry::new(), [("o.AVSC", content), ("l.avsc", LINE.as_bytes())]);
        registry.register_directory(directory(&files).path(), 0).unwrap();
        registry.by_subject("o", None).unwrap().guid
    };
    let windows = format!("\u{feff}{}\r\n", ORDER.replace('\n', "\r\n"));
    let utf16 = |bytes: fn(u16) -> [u8; 2]| windows.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
    for content in [windows.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        assert_eq!(guid(&content), guid(ORDER.as_bytes()));
    }
}

#[test]
fn registering_again_adds_only_what_changed() {
    let (mut registry, files) = (Registry::new(), directory(&[("order.avsc", ORDER), ("line.avsc", LINE)]));
    assert_eq!(registry.register_directory(files.path(), 0).unwrap().len(), 2);
    assert_eq!(registry.register_directory(files.path(), 0).unwrap(), []);
    fs::write(files.path().join("line.avsc"), LINE.replace("\"string\"", "\"bytes\"")).unwrap();
    let changes: Vec<_> =
        registry.register_directory(files.path(), 0).unwrap().iter().map(|it| it.to_string()).collect();
    assert_eq!(changes, ["registered line version 2 as id 3", "registered order version 2 as id 4"]);
    fs::write(files.path().join("line.avsc"), LINE.replace("\"string\"", "\"int\"")).unwrap();
    assert_eq!(registry.register_directory(files.path(), 0).unwrap_err().code(), 40901);
}

#[test]
fn errors_name_the_file_and_the_cause() {
    let line = LINE.as_bytes();
    type Files<'a> = &'a [(&'a str, &'a [u8])];
    let cases: [(Files<'_>, &str); 8] = [
        (&[("notes.txt", b"")], "has no .avsc, .proto or .json file"),
        (&[("a.avsc", line), ("b.avsc", b"{")], "b.avsc: Invalid schema"),
        (&[("a.proto", b"\n")], "a.proto: the file is empty"),
        (&[("order.avsc", ORDER.as_bytes())], "order.avsc: Invalid schema"),
        (&[("a.json", b"{\n\"title\": \"f\xfcr\"}")], "a.json: line 2 is not valid UTF-8"),
        (&[("a.json", b"{\"properties\": ")], "a.json: Invalid schema"),
        (
            &[("a.avsc", line), ("b.avsc", line), ("c.avsc", ORDER.as_bytes())],
            "can refer to a.avsc or to b.avsc",
        ),
        (
            &[("a.proto", b"import 'b.proto';"), ("b.proto", b"import 'a.proto';")],
            "circular: a.proto -> b.proto -> a.proto",
        ),
    ];
    for (files, part) in cases {
        let error = load(files).unwrap_err();
        assert!(error.contains(part), "{error}");
    }
    let missing = Registry::new().register_directory(&tempfile::tempdir().unwrap().path().join("none"), 0);
    assert!(missing.unwrap_err().to_string().contains("none: cannot read the directory"));
}

#[cfg(unix)]
#[test]
fn cycle_of_symbolic_links_is_read_once() {
    let files = directory(&[("line.avsc", LINE)]);
    std::os::unix::fs::symlink(files.path(), files.path().join("again")).unwrap();
    assert_eq!(Registry::new().register_directory(files.path(), 0).unwrap().len(), 1);
}

#[test]
fn data_files_are_skipped_and_listed() {
    let files = directory(&[
        ("a.example.json", r#"{"$schema": "https://e.test/a.json", "type": "object"}"#),
        ("a.json", r#"{"$ref": "b.json#/id"}"#),
        ("b.json", r#"{"id": {"type": "string"}}"#),
        ("drafts/c.avsc", "{"),
        ("node_modules/d.avsc", "{"),
        ("package.json", r#"{"type": "module"}"#),
        ("tsconfig.json", "{ /* none */ \"files\": [], }"),
    ]);
    let mut registry = Registry::new();
    let registered =
        registry.register_files(files.path(), &["drafts".to_owned(), "*.old".to_owned()], 0).unwrap();
    assert_eq!(Vec::from_iter(registry.versions().into_iter().map(|version| version.subject)), ["a", "b"]);
    let skipped = "skipped, because they are not schemas: a.example.json, package.json, tsconfig.json";
    assert_eq!(registered.warnings, ["the pattern \"*.old\" excludes nothing", skipped]);
}

#[test]
fn one_name_can_have_two_formats() {
    assert_eq!(load(&[("a.avsc", LINE), ("a.proto", "message A {}")]).unwrap(), ["a.avsc", "a.proto"]);
}

#[test]
fn reference_resolves_within_its_version_directory() {
    let commented = format!("/* Licence */ {ORDER}");
    let files = [
        ("v1/line.avsc", LINE),
        ("v1/order.avsc", ORDER),
        ("v2/line.avsc", LINE),
        ("v2/order.avsc", &commented),
    ];
    assert_eq!(
        load(&files).unwrap(),
        ["v1/line", "v1/order shop.Line=v1/line", "v2/line", "v2/order shop.Line=v2/line"]
    );
}

#[test]
fn json_schema_can_refer_to_its_own_file() {
    let text = r#"{"definitions": {"id": {"type": "string"}}, "properties": {"id": {"$ref": "a.json#/definitions/id"}, "next": {"$ref": "file://a.json"}}}"#;
    assert_eq!(load(&[("a.json", text)]).unwrap(), ["a"]);
}
