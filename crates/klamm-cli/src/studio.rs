//! `klamm studio`: runs a cluster as `klamm serve` does, and opens its web UI in the browser.

use clap::Id;
use clap::builder::Resettable;

use crate::help::HelpLayout as _;
use crate::{browser, serve};

const HTTP_HELP: &str =
    "Port or HOST:PORT of the web UI; 0 picks a free port [default: 8192, or else a free port]";

/// Start a cluster and open the web UI: its console, a course on replication, and free play
#[derive(clap::Args)]
#[group(skip)]
#[command(mut_arg("http", |http| http.help(HTTP_HELP).long_help(None)))]
// The web UI is served without `--http` too.
#[command(mut_arg("report", |report| report.requires(Resettable::<Id>::Reset)))]
#[command(mut_arg("control", |control| control.hide(true)))]
#[command(option_groups = serve::OPTION_GROUPS)]
#[command(main_options = &["brokers", "compose", "port", "http", "topic", "records"])]
#[command(examples = &[
    "klamm studio                             # the course, and a console for the cluster",
    "klamm studio --http 8080 --topic orders  # at another port, with a topic",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    cluster: serve::Arguments,
}

pub(crate) fn run(Arguments { cluster }: Arguments) -> anyhow::Result<()> {
    serve::run_with(cluster.for_studio()?, browser::open_url)
}
