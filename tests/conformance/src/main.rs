//! `cargo xtask conformance`: compares klamm with Apache Kafka, request by request.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail};
use clap::Parser;
use klamm_conformance::suites::{SUITES, Suite};
use klamm_conformance::walks;
use klamm_conformance::{PROPERTIES, Transcript, golden, klamm_arguments, run, unexpected};
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::serve::Serve;

#[derive(Parser)]
#[command(name = "cargo xtask conformance", about = "Compare klamm with Apache Kafka, request by request")]
struct Arguments {
    /// Record Kafka's responses in tests/golden/conformance
    #[arg(long)]
    record: bool,
    /// Compare with the recorded responses instead of starting Kafka
    #[arg(long, conflicts_with = "record")]
    recorded: bool,
    /// Run only this suite; may be repeated
    #[arg(long, value_name = "SUBJECT", conflicts_with = "walking")]
    only: Vec<String>,
    /// Also print klamm's transcript
    #[arg(long, conflicts_with = "walking")]
    show: bool,
    #[command(flatten)]
    walks: walks::WalkArgs,
}

#[expect(clippy::print_stdout, reason = "the differences are this command's result")]
fn main() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    if arguments.walks.is_requested() {
        return walks::command(&arguments.walks, arguments.record, arguments.recorded);
    }
    let selected: Vec<&Suite> = SUITES
        .iter()
        .filter(|suite| arguments.only.is_empty() || arguments.only.iter().any(|name| name == suite.name))
        .collect();
    if selected.is_empty() {
        let names: Vec<_> = SUITES.iter().map(|suite| suite.name).collect();
        bail!("no suite matches --only; available suites: {}", names.join(", "));
    }
    let mut failed = Vec::new();
    let kafka = if arguments.recorded {
        selected.iter().map(|suite| recorded(suite)).collect::<anyhow::Result<_>>()?
    } else {
        run_on_kafka(&selected, &mut failed)?
    };
    if arguments.record {
        for (suite, transcript) in &kafka {
            std::fs::write(golden(suite), transcript.to_string())?;
        }
    }
    let mut found = 0;
    for suite in selected {
        let Some(kafka) = kafka.get(suite.name) else { continue };
        let klamm = match run_on_klamm(suite) {
            Ok(transcript) => transcript,
            Err(error) => {
                println!("{}: {error:#}", suite.name);
                failed.push(suite.name);
                continue;
            }
        };
        if arguments.show {
            println!("{klamm}");
        }
        let (differences, stale) = unexpected(suite.name, kafka.compare(&klamm));
        println!("{}: {} differences", suite.name, differences.len());
        for difference in &differences {
            println!("  {difference}");
        }
        for label in &stale {
            println!("  {label}: no longer differs; remove it from the known differences");
        }
        found += differences.len() + stale.len();
    }
    if !failed.is_empty() {
        bail!("{found} differences, and these suites did not finish: {}", failed.join(", "));
    }
    if found > 0 {
        bail!("{found} differences");
    }
    Ok(())
}

fn recorded(suite: &Suite) -> anyhow::Result<(&'static str, Transcript)> {
    let path = golden(suite.name);
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    Ok((suite.name, Transcript::parse(&text)))
}

fn run_on_klamm(suite: &Suite) -> anyhow::Result<Transcript> {
    let properties = klamm_arguments(suite);
    let properties: Vec<&str> = properties.iter().map(String::as_str).collect();
    let klamm = Serve::start(&properties)?;
    let transcript = run(suite, klamm.bootstrap(), klamm.listener("LOGIN"))?;
    klamm.stop()?;
    Ok(transcript)
}

/// Runs the suites against Kafka. Suites with the same properties share a cluster, and only one
/// cluster runs at a time.
#[expect(clippy::print_stdout, reason = "reports progress, because Kafka is slow to start")]
fn run_on_kafka(
    selected: &[&Suite],
    failed: &mut Vec<&'static str>,
) -> anyhow::Result<BTreeMap<&'static str, Transcript>> {
    let mut transcripts = BTreeMap::new();
    for subjects in selected.chunk_by(|a, b| a.properties == b.properties) {
        let own = subjects.iter().flat_map(|suite| suite.properties);
        let properties = PROPERTIES.iter().chain(own);
        let properties = properties.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let user = subjects.first().and_then(|suite| suite.user());
        let kafka = ApacheKafka::start(&KafkaSettings { properties, user, ..KafkaSettings::default() })?;
        for suite in subjects {
            println!("Kafka: {}", suite.name);
            match run(suite, kafka.bootstrap(), kafka.sasl()) {
                Ok(transcript) => {
                    transcripts.insert(suite.name, transcript);
                }
                Err(error) => {
                    println!("  {error:#}");
                    failed.push(suite.name);
                }
            }
        }
        kafka.stop()?;
    }
    Ok(transcripts)
}
