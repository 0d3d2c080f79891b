//! Resolves variables such as `${env:NAME}` in client properties (KIP-297, `ConfigTransformer`).

use std::path::Path;

use klamm_sorted::SortedMap;
use regex::Regex;

use crate::client::security_config::{SecurityConfigError, read_properties_file, read_small_file};

type Properties = SortedMap<String, String>;

/// The prefixes of the keys that klamm reads. Variables in other keys are not resolved.
const USED_KEYS: [&str; 6] = ["bootstrap.", "metadata.broker.", "security.", "sasl.", "ssl.", "https."];
const PACKAGE: &str = "org.apache.kafka.common.config.provider.";

/// Returns the properties with their variables replaced. The providers `env` and `file` need not be
/// declared in `config.providers`.
pub(crate) fn resolve(properties: &Properties) -> Result<Properties, SecurityConfigError> {
    let mut resolved = SortedMap::new();
    for (key, value) in properties.iter() {
        let value = if USED_KEYS.iter().any(|prefix| key.starts_with(prefix)) {
            substitute(value, properties).map_err(|reason| SecurityConfigError::key(key, reason))?
        } else {
            value.clone()
        };
        resolved.insert(key.clone(), value);
    }
    Ok(resolved)
}

fn substitute(mut rest: &str, properties: &Properties) -> Result<String, String> {
    let mut text = String::new();
    while let Some((before, after)) = rest.split_once("${")
        && let Some((variable, after)) = after.split_once('}')
    {
        let value = lookup(variable, properties)
            .map_err(|reason| format!("cannot resolve ${{{variable}}}: {reason}"))?;
        text += before;
        text += &value.unwrap_or_else(|| format!("${{{variable}}}"));
        rest = after;
    }
    Ok(text + rest)
}

/// Returns the value of `PROVIDER:[PATH:]KEY`, or `None` if it does not name a provider.
fn lookup(variable: &str, properties: &Properties) -> Result<Option<String>, String> {
    let Some((provider, rest)) = variable.split_once(':') else { return Ok(None) };
    let setting = |name: &str| properties.get(&format!("config.providers.{provider}.{name}"));
    let class = match (setting("class"), provider) {
        (Some(class), _) => class.strip_prefix(PACKAGE).unwrap_or(class),
        (None, "env") => "EnvVarConfigProvider",
        (None, "file") => "FileConfigProvider",
        (None, _) => return Ok(None),
    };
    let path_and_key = || rest.split_once(':').ok_or_else(|| format!("expected ${{{provider}:PATH:KEY}}"));
    let allowed_paths = setting("param.allowed.paths").map(String::as_str);
    let value = match class {
        "EnvVarConfigProvider" => environment_variable(rest, setting("param.allowlist.pattern"))?,
        "FileConfigProvider" => {
            let (path, key) = path_and_key()?;
            check_allowed(Path::new(path), allowed_paths)?;
            let value = read_properties_file(Path::new(path), path)?.remove(key);
            value.ok_or_else(|| format!("{path} has no key {key}"))?
        }
        "DirectoryConfigProvider" => {
            let (directory, name) = path_and_key()?;
            let path = Path::new(directory).join(name);
            check_allowed(&path, allowed_paths)?;
            String::from_utf8_lossy(&read_small_file(&path, "the file")?).into_owned()
        }
        other => {
            return Err(format!(
                "unsupported config provider {other}: klamm supports Kafka's EnvVarConfigProvider, \
                 FileConfigProvider and DirectoryConfigProvider"
            ));
        }
    };
    Ok(Some(value))
}

fn environment_variable(name: &str, allowlist: Option<&String>) -> Result<String, String> {
    if let Some(pattern) = allowlist {
        let regex = Regex::new(&format!("^(?:{pattern})$"))
            .map_err(|_| format!("allowlist.pattern {pattern} is not a supported regular expression"))?;
        if !regex.is_match(name) {
            return Err(format!("{name} does not match the provider's allowlist.pattern"));
        }
    }
    std::env::var(name).map_err(|_| format!("the environment variable {name} is not set"))
}

fn check_allowed(path: &Path, allowed_paths: Option<&str>) -> Result<(), String> {
    let Some(allowed) = allowed_paths.filter(|allowed| !allowed.is_empty()) else { return Ok(()) };
    let real = path.canonicalize().map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    let mut allowed = allowed.split(',').filter_map(|allowed| Path::new(allowed.trim()).canonicalize().ok());
    if allowed.any(|allowed| real.starts_with(allowed)) {
        return Ok(());
    }
    Err(format!("{} is outside the provider's allowed.paths", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn password(value: &str, more: &[(&str, &str)]) -> Result<String, String> {
        let pairs = more.iter().copied().chain([("sasl.password", value), ("group.id", "${env:UNSET_}")]);
        let resolved = resolve(&pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect());
        resolved.map(|mut all| all.remove("sasl.password").unwrap()).map_err(|error| error.to_string())
    }

    #[test]
    fn variables_are_replaced_and_other_text_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("secrets"), "a=one\nb=two").unwrap();
        let dir = dir.path().display();
        let both = format!("<${{file:{dir}/secrets:b}}|${{env:CARGO_MANIFEST_DIR}}>");
        assert_eq!(password(&both, &[]).unwrap(), concat!("<two|", env!("CARGO_MANIFEST_DIR"), ">"));
        let class = format!("{PACKAGE}DirectoryConfigProvider");
        let whole = password(&format!("${{d:{dir}:secrets}}"), &[("config.providers.d.class", &class)]);
        assert_eq!(whole.unwrap(), "a=one\nb=two");
        assert_eq!(password("a${b}c${x:y}${", &[]).unwrap(), "a${b}c${x:y}${");
    }

    #[test]
    fn unresolved_and_disallowed_variables_are_errors() {
        assert_eq!(
            password("secret${env:UNSET_}", &[]).unwrap_err(),
            "sasl.password: cannot resolve ${env:UNSET_}: the environment variable UNSET_ is not set"
        );
        let error = |value: &str, key: &str, setting: &str| password(value, &[(key, setting)]).unwrap_err();
        let pattern =
            error("${env:CARGO_MANIFEST_DIR}", "config.providers.env.param.allowlist.pattern", "CARGO");
        assert!(pattern.ends_with("does not match the provider's allowlist.pattern"), "{pattern}");
        let outside = error("${file:Cargo.toml:name}", "config.providers.file.param.allowed.paths", "src");
        assert!(outside.ends_with("Cargo.toml is outside the provider's allowed.paths"), "{outside}");
        let custom = error("${v:a:b}", "config.providers.v.class", "com.example.Vault");
        assert!(custom.contains("unsupported config provider com.example.Vault"), "{custom}");
    }
}
