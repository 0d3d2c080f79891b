//! Converts a static JAAS file to the per-listener `sasl.jaas.config` properties (`JaasContext`).

use klamm_sorted::SortedMap;

use crate::compose::StringMap;
use crate::compose::files::Source;

/// The login modules that configure a mechanism on the broker, and those mechanisms.
const MODULES: [(&str, &str); 2] = [
    ("org.apache.kafka.common.security.plain.PlainLoginModule", "plain"),
    ("org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule", "oauthbearer"),
];
/// The login modules whose options are only the broker's own credentials.
const CLIENT_ONLY_MODULES: [&str; 2] = [
    "org.apache.kafka.common.security.scram.ScramLoginModule",
    "com.sun.security.auth.module.Krb5LoginModule",
];

/// Returns the JAAS file that `KAFKA_OPTS` or another variable with JVM options names.
pub(crate) fn path_in(variables: &StringMap) -> Option<&str> {
    let options =
        ["JAVA_TOOL_OPTIONS", "EXTRA_ARGS", "KAFKA_OPTS"].into_iter().filter_map(|it| variables.get(it));
    path_in_options(options.flat_map(|options| options.split_whitespace()))
}

/// Returns the JAAS file that JVM options name.
pub(crate) fn path_in_options<'a>(mut options: impl DoubleEndedIterator<Item = &'a str>) -> Option<&'a str> {
    let path =
        options.rfind(|option| option.contains("-Djava.security.auth.login.config="))?.split_once('=')?.1;
    Some(path.trim_matches(['=', '"', '\'']))
}

/// Adds the login modules in a file to the SASL listeners. As in Kafka, a listener's property
/// overrides its section of the file, and that overrides the section `KafkaServer`.
pub(crate) fn apply(file: &Source, listeners: &[String], properties: &mut StringMap) -> Result<(), String> {
    let invalid = |reason: &str| format!("{file}: {reason}");
    let sections = parse(&file.read_text()?)
        .ok_or_else(|| invalid("invalid JAAS file: expected NAME { MODULE required KEY=\"VALUE\"; };"))?;
    for listener in listeners.iter().map(|name| name.to_lowercase()) {
        let section =
            sections.get(&format!("{listener}.KafkaServer")).or_else(|| sections.get("KafkaServer"));
        for entry in section.into_iter().flatten() {
            let class = entry.split_whitespace().next().unwrap_or_default();
            if let Some((_, mechanism)) = MODULES.iter().find(|(module, _)| *module == class) {
                let key = format!("listener.name.{listener}.{mechanism}.sasl.jaas.config");
                properties.entry(key).or_insert_with(|| format!("{entry};"));
            } else if !CLIENT_ONLY_MODULES.contains(&class) {
                return Err(invalid(&format!(
                    "klamm cannot load the login module {class}, and does not start with less security than \
                     configured; use {}",
                    MODULES[0].0
                )));
            }
        }
    }
    Ok(())
}

/// Returns the configuration of PLAIN with one user.
pub(crate) fn plain_entry(name: &str, password: &str) -> String {
    let escape = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    format!("{} required \"user_{}\"=\"{}\";", MODULES[0].0, escape(name), escape(password))
}

/// Returns the entries of each section, without comments and final semicolons.
pub(crate) fn parse(mut text: &str) -> Option<SortedMap<String, Vec<String>>> {
    let mut sections = SortedMap::new();
    let mut section: Option<(String, Vec<String>)> = None;
    let mut pending = String::new();
    while let Some(c) = text.chars().next() {
        let mut rest = &text[c.len_utf8()..];
        match c {
            '/' if rest.starts_with('/') => rest = rest.find('\n').map_or("", |end| &rest[end..]),
            '/' if rest.starts_with('*') => rest = rest[1..].split_once("*/")?.1,
            '"' | '\'' => {
                let mut is_escaped = false;
                let end = rest.find(|next| {
                    let is_end = next == c && !is_escaped;
                    is_escaped = next == '\\' && !is_escaped;
                    is_end
                })?;
                pending += &text[..end + 2];
                rest = &rest[end + 1..];
            }
            '{' if section.is_none() => {
                section = Some((std::mem::take(&mut pending).trim().to_owned(), Vec::new()))
            }
            ';' => {
                if let Some((_, entries)) = &mut section {
                    entries.push(std::mem::take(&mut pending).trim().to_owned());
                }
            }
            '}' if pending.trim().is_empty() => sections.extend([section.take()?]),
            '{' | '}' => return None,
            _ if c.is_whitespace() && pending.ends_with(' ') => {}
            _ => pending.push(if c.is_whitespace() { ' ' } else { c }),
        }
        text = rest;
    }
    (section.is_none() && pending.trim().is_empty()).then_some(sections)
}
