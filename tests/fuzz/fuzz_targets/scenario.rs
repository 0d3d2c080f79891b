//! Scenario source: any input yields a plan or errors that can be rendered, and a parsed scenario
//! survives serialization.

#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let Ok(text) = std::str::from_utf8(data) else { return };
    if let Ok(scenario) = klamm_scenario::parse("fuzz", text) {
        let written = scenario.to_kdl();
        let read = klamm_scenario::parse("written", &written).expect("a serialized scenario parses");
        assert_eq!(read.to_kdl(), written);
    }
    if let Err(errors) = klamm_scenario::check("fuzz", text) {
        assert!(!errors.render(false).is_empty());
        assert!(errors.with_locations().count() <= 101);
    }
});
