//! A shell script, as the command of an init container and of a broker: any input ends within the
//! budget, and passes no unknown value to Kafka's tools.

#![no_main]

use std::fs;
use std::sync::LazyLock;

use klamm_import::compose::{Options, StringMap, ToolError, from_compose_file};
use libfuzzer_sys::fuzz_target;
use tempfile::TempDir;

const SERVICE: &str = "{image: apache/kafka, volumes: ['./files:/files'], working_dir: /files, command: bash init.sh}";

static PROJECT: LazyLock<TempDir> = LazyLock::new(|| {
    let project = tempfile::tempdir().expect("a directory can be created");
    fs::create_dir(project.path().join("files")).expect("a directory can be created");
    let with_init = format!("kafka: {{image: apache/kafka}}\ninit: {SERVICE}");
    let broker = format!("kafka: {SERVICE}");
    for (name, text) in [("init.yml", &*with_init), ("broker.yml", &broker), ("files/lines.txt", "a:1\nb 2\n")] {
        fs::write(project.path().join(name), text).expect("a file can be written");
    }
    project
});

fuzz_target!(|data: &[u8]| {
    fs::write(PROJECT.path().join("files/init.sh"), data).expect("a file can be written");
    let options = Options::new(StringMap::new(), |_| Ok(StringMap::new()));
    let file = if data.len().is_multiple_of(4) { "broker.yml" } else { "init.yml" };
    let Ok(cluster) = from_compose_file(&PROJECT.path().join(file), &options) else { return };
    for script in &cluster.scripts {
        script.run(&mut |words, input| {
            assert!(!words.concat().contains('\0') && !input.contains('\0'));
            if words.iter().any(|word| word == "old") {
                return Err(ToolError::MissingTopic("does not exist".to_owned()));
            }
            Ok("a\n".to_owned())
        });
    }
});
