//! Generates `docs/internals/exemptions.md`, and checks the table of exemptions.

use std::fmt::Write as _;

use super::{Exemption, InStrict, Scope};
use crate::invariant::INVARIANTS;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

const HEAD: &str = "# Exemptions of the invariant checker

The [simulator](simulator.md) accepts the following states although they violate an invariant,
because Kafka 4.4 behaves the same way. The last column shows what the `strict` profile does: it
counts the exemption, or reports a violation because the defect is repaired or its conditions are
excluded. Exemptions marked * switch their checks off for the rest of the run.

This page is generated from `tests/sim/src/invariant/exemption.rs`.

| Exemption | Behavior | Scope | Relaxes | In `strict` |
|---|---|---|---|---|
";

fn page() -> String {
    let mut page = HEAD.to_owned();
    for exemption in Exemption::ALL {
        let info = exemption.info();
        let mark = if exemption.switches_checks_off() { " *" } else { "" };
        let (first, rest) = info.cause.split_at(1);
        let link = info.scenario.map_or_else(String::new, |path| {
            let id = path.split(['/', '-']).skip(1).take(2).collect::<Vec<_>>().join("-");
            format!(" See [{id}](../../scenarios/{path}.kdl).")
        });
        let scope = match info.scope {
            Scope::TransactionalId => "transactional ID".to_owned(),
            scope => format!("{scope:?}").to_lowercase(),
        };
        let in_strict = match info.in_strict {
            InStrict::Counted => "counted".to_owned(),
            InStrict::Repaired(key) => format!("repaired by `{}`", key.name()),
            InStrict::Excluded => "excluded".to_owned(),
        };
        let (description, relaxes) = (info.description, info.relaxes.join(", "));
        let cause = first.to_uppercase() + rest;
        writeln!(
            page,
            "| `{exemption}`{mark} | **{cause}.**{description}{link} | {scope} | {relaxes} | {in_strict} |"
        )
        .unwrap();
    }
    page
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test checks a file in the repository")]
fn exemptions_page_is_up_to_date() {
    let path = format!("{ROOT}/docs/internals/exemptions.md");
    if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
        std::fs::write(&path, page()).unwrap();
    }
    assert!(
        std::fs::read(&path).unwrap() == page().as_bytes(),
        "{path} is out of date; run KLAMM_WRITE_DOCS=1 cargo xtask test exemptions_page"
    );
}

#[test]
fn exemptions_name_existing_invariants_and_scenarios() {
    for info in Exemption::ALL.iter().map(|exemption| exemption.info()) {
        for id in info.relaxes {
            assert!(INVARIANTS.iter().any(|invariant| invariant.id == *id), "{}: {id}", info.name);
        }
        if let Some(scenario) = info.scenario {
            assert!(std::path::Path::new(&format!("{ROOT}/scenarios/{scenario}.kdl")).exists(), "{scenario}");
        }
    }
}
