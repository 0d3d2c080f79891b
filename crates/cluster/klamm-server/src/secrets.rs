//! The secrets that a report or a captured output must not repeat.

use std::ffi::OsString;

use klamm_common::secrets::Redactor;

use crate::Server;

/// Returns a redactor that knows the secrets in this process's arguments and environment.
pub fn process_secrets() -> Redactor {
    let to_string = |text: OsString| text.to_string_lossy().into_owned();
    let mut secrets = Redactor::new();
    secrets.learn_command(&Vec::from_iter(std::env::args_os().map(to_string)));
    for (name, value) in std::env::vars_os() {
        secrets.learn_variable(&to_string(name), &to_string(value));
    }
    secrets
}

impl Server {
    /// Like [`process_secrets`], and adds the passwords and keys in the cluster's settings.
    pub fn secrets(&self) -> Redactor {
        let mut secrets = process_secrets();
        self.inspect(|world| secrets.learn_config(&world.settings().config));
        secrets
    }
}
