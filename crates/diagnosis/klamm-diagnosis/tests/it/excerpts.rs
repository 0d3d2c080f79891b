//! Excerpts of records that have schemas.

use klamm_common::EventId;
use klamm_diagnosis::Analyzer;
use klamm_wire::ApiKey;
use klamm_world::fault::RequestAction;
use klamm_world::recording::{RecordingReader, Replay};
use klamm_world::{Input, SchemaRegistryInput};

use crate::harness::Harness;

#[test]
fn excerpt_uses_the_callers_decoder() {
    let mut cluster = Harness::new();
    cluster.input(0, Input::SchemaRegistry(SchemaRegistryInput::Start));
    for action in [Some(RequestAction::CloseAfter), None] {
        let shop = cluster.connect("shop", 1);
        action.into_iter().for_each(|action| cluster.on_next(ApiKey::Produce, action));
        cluster.produce(shop, -1, &["\0\0\0\0\x01tea"]);
    }
    let recording = cluster.recording();
    let mut replay = Replay::start(RecordingReader::start(&recording[..]).unwrap());
    replay.world_mut().subscribe(klamm_history::Clients::External);
    let mut analyzer =
        Analyzer::new(EventId(0)).with_decoder(|data, _| Some(Ok(format!("[{}]", data.len()))));
    let mut has_more = true;
    while has_more {
        let mut input = None;
        has_more = replay.step_instant(|applied| input = Some(applied.clone())).unwrap();
        let instant = replay.world_mut().take_instant();
        analyzer.observe(replay.world(), input.as_ref(), &instant);
    }
    assert_eq!(analyzer.into_findings()[0].record.as_deref(), Some("value=[8]"));
}
