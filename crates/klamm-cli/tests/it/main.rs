//! Integration tests of the `klamm` binary.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod allowed_hosts;
mod client_commands;
mod compose;
mod control;
mod descendants;
mod doctor;
mod doctor_authorization;
mod exit_codes;
mod exploration_protocol;
mod explore;
mod explore_setup;
mod flags;
mod help;
#[cfg(unix)]
mod import;
mod initial_records;
mod kafka_tools;
mod killed;
mod lag;
mod listeners;
mod output_files;
mod process;
mod proxy;
mod records;
mod resource_limits;
mod run;
mod run_scenario;
mod sasl;
mod scenario;
mod scenario_from;
mod scenario_new;
mod schema_records;
mod schema_registry_server;
mod secrets;
mod security_settings;
mod selection;
mod serve;
mod services;
mod side_effects;
mod studio;
mod studio_engine;
mod terminal;
mod tls;
mod trace;
mod usage_errors;
#[path = "../../../cluster/klamm-net/tests/it/version1_ca.rs"]
mod version1_ca;
mod view;
mod virtual_time;
