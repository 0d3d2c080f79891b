//! The differences from the user's configuration that fail a start, unless the user accepts them.

/// A part of the configuration that the cluster would not have, and that clients can observe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The name by which the user accepts it, such as a property or a compose service.
    pub name: String,
    /// What was given, what is wrong, and how to correct it.
    pub message: String,
}

/// The differences that the user accepts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Accepted {
    /// The values of `--accept`.
    pub names: Vec<String>,
    /// The environment variable that has the options, unless they are on the command line.
    pub variable: Option<&'static str>,
}

impl Accepted {
    /// Checks that all `differences` are accepted.
    ///
    /// # Errors
    ///
    /// Returns a message with the other differences, and the options that accept them.
    pub fn check(&self, differences: &[Difference]) -> Result<(), String> {
        let (mut messages, mut options) = (Vec::new(), Vec::new());
        for Difference { name, message } in differences {
            let option = format!("--accept {name}");
            if !self.names.contains(name) && !options.contains(&option) {
                messages.push(message.as_str());
                options.push(option);
            }
        }
        if options.is_empty() {
            return Ok(());
        }
        let place = self.variable.map(|name| format!(" to {name}")).unwrap_or_default();
        Err(format!("{}; to start anyway, add {}{place}", messages.join("; "), options.join(" ")))
    }
}
