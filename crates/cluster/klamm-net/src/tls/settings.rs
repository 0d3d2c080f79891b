//! Helpers for reading Kafka's `ssl.*` properties.

use klamm_sorted::SortedMap;

/// Returns a listener's effective settings. Those with the prefix `listener.name.NAME.` override
/// the unprefixed ones (`AbstractConfig.valuesWithPrefixOverride`).
#[must_use]
pub fn listener_settings(
    properties: &SortedMap<String, String>,
    listener: &str,
) -> SortedMap<String, String> {
    let prefix = format!("listener.name.{}.", listener.to_lowercase());
    let global = properties.iter().filter(|(key, _)| !key.starts_with("listener.name."));
    let own = properties.iter().filter_map(|(key, value)| Some((key.strip_prefix(&prefix)?, value)));
    let all = global.map(|(key, value)| (key.as_str(), value)).chain(own);
    all.fold(SortedMap::new(), |mut map, (key, value)| {
        map.insert(key.to_owned(), value.clone());
        map
    })
}

/// Returns the non-empty items of a comma-separated property.
pub(crate) fn list<'a>(
    properties: &'a SortedMap<String, String>,
    key: &str,
    default: &'a str,
) -> Vec<&'a str> {
    let value = properties.get(key).map_or(default, String::as_str);
    value.split(',').map(str::trim).filter(|item| !item.is_empty()).collect()
}

#[cfg(test)]
pub(crate) fn settings(pairs: &[(&str, &str)]) -> SortedMap<String, String> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listener_prefix_overrides_global_settings() {
        let all = settings(&[
            ("listener.name.out.ssl.client.auth", "required"),
            ("listener.name.in.ssl.protocol", "TLSv1.2"),
            ("ssl.client.auth", "none"),
            ("ssl.protocol", "TLSv1.3"),
        ]);
        let own = settings(&[("ssl.client.auth", "required"), ("ssl.protocol", "TLSv1.3")]);
        assert_eq!(listener_settings(&all, "OUT"), own);
    }
}
