//! The `klamm explore` command that plays the same scenario, and compares the output.

use std::ffi::OsString;

use clap::Args as _;
use klamm_common::shell::quote;
use klamm_scenario::ApplicationScenario;

use crate::run::Job;
use crate::{explore, run};

/// The options that `klamm explore` has too, but with another meaning or not for a service.
const DIFFERENT: [&str; 3] = ["ready", "json", "http"];

/// Returns the command. `arguments` are those after `klamm run`.
pub(super) fn command(
    job: &Job,
    scenario: &ApplicationScenario,
    arguments: impl Iterator<Item = OsString>,
) -> String {
    let own = run::Arguments::augment_args(clap::Command::new("run"));
    let theirs = explore::Arguments::augment_args(clap::Command::new("explore"));
    let (mut words, mut has_records) =
        (vec![format!("klamm explore --service {}", quote(&job.script()))], false);
    let mut arguments = arguments.map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = arguments.next().filter(|word| word != "--") {
        let (name, mut value) =
            word.split_once('=').map_or((&*word, None), |(name, value)| (name, Some(value.to_owned())));
        let Some(option) = own.get_arguments().find(|option| has_name(option, name)) else { continue };
        let range =
            option.get_num_args().unwrap_or_else(|| usize::from(option.get_action().takes_values()).into());
        if value.is_none() && range.min_values() > 0 {
            value = arguments.next();
        }
        let long = option
            .get_long()
            .map(|long| long.strip_prefix("scenario-").filter(|it| *it == "records").unwrap_or(long));
        let is_shared = |long: &&str| {
            !DIFFERENT.contains(long)
                && theirs.get_arguments().any(|it| it.get_long() == Some(long) && !it.is_hide_set())
        };
        let Some(long) = long.filter(is_shared) else { continue };
        has_records |= long == "records";
        let separator = if range.min_values() == 0 { "=" } else { " " };
        words.push(format!(
            "--{long}{}",
            value.map(|value| format!("{separator}{}", quote(&value))).unwrap_or_default()
        ));
    }
    if !has_records {
        let inputs = scenario.input_topics();
        words.extend(inputs.iter().map(|topic| format!("--records {}=FILE", quote(topic))));
        words.extend(inputs.is_empty().then(|| "--records FILE --feed COMMAND".to_owned()));
    }
    words.join(" ")
}

fn has_name(option: &clap::Arg, word: &str) -> bool {
    let mut longs = option.get_long().into_iter().chain(option.get_all_aliases().into_iter().flatten());
    longs.any(|long| word.strip_prefix("--") == Some(long))
        || option.get_short().is_some_and(|it| word == format!("-{it}"))
}
