//! Converts the metrics that clients pushed to Prometheus series. Clients choose the names, so they
//! are sanitized to keep the output well-formed.

use std::collections::BTreeMap;

use klamm_node::NodeId;
use klamm_world::ClientSeries;

/// Label names and values.
pub(crate) type Labels = Vec<(String, String)>;

/// Client metric values, by metric name and labels.
#[derive(Default)]
pub(crate) struct ClientFamilies(BTreeMap<String, (bool, BTreeMap<Labels, f64>)>);

impl ClientFamilies {
    /// Adds the metrics that a broker's clients pushed. If `node` is given, each series gets a
    /// `node_id` label.
    pub(crate) fn add(&mut self, series: Vec<ClientSeries>, node: Option<NodeId>) {
        for ClientSeries { name, whose, labels, value, counts } in series {
            let of_node = node.map(|node| ("node_id".to_owned(), node.to_string()));
            let ours: Labels = of_node.into_iter().chain(whose).collect();
            let mut clean = ours.clone();
            for (name, value) in labels {
                let mut name = word(&name);
                if ours.iter().any(|(taken, _)| *taken == name) {
                    // Prometheus uses the same prefix for a scraped label that conflicts with one
                    // of its own.
                    name.insert_str(0, "exported_");
                }
                // If two names sanitize to the same label, join their values, as OpenTelemetry
                // does.
                match clean.iter_mut().find(|(taken, _)| *taken == name) {
                    Some((_, values)) => *values = format!("{values};{value}"),
                    None => clean.push((name, value)),
                }
            }
            // The first series determines the type, because one name cannot be both a counter and a
            // gauge.
            let (_, values) = self.0.entry(word(&name)).or_insert_with(|| (counts, BTreeMap::new()));
            values.insert(clean, value);
        }
    }

    /// Returns each metric's name, whether it is a counter, and its values.
    pub(crate) fn families(self) -> impl Iterator<Item = (String, bool, BTreeMap<Labels, f64>)> {
        self.0.into_iter().map(|(name, (counts, values))| (name, counts, values))
    }
}

/// Sanitizes a name for Prometheus: letters, digits and underscores, starting with a letter.
fn word(text: &str) -> String {
    let plain: String = text.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
    let plain = plain.trim_start_matches('_');
    if plain.starts_with(|c: char| c.is_ascii_alphabetic()) {
        plain.to_owned()
    } else {
        format!("client_{plain}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exposition::Exposition;

    /// A metric name, labels and a value.
    type One<'a> = (&'a str, &'a [(&'a str, &'a str)], f64);

    /// Renders one client's series and returns the sample lines.
    fn read(series: &[One<'_>]) -> Vec<String> {
        let owned = |labels: &[(&str, &str)]| {
            labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
        };
        let series = series.iter().map(|(name, labels, value)| ClientSeries {
            name: (*name).to_owned(),
            whose: owned(&[("client_id", "me")]),
            labels: owned(labels),
            value: *value,
            counts: true,
        });
        let mut exposition = Exposition::default();
        exposition.add_clients(series.collect(), Some(NodeId(1)));
        let text = exposition.text().unwrap();
        text.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
    }

    #[test]
    fn whatever_a_client_sends_stays_text() {
        let evil = [("__name__", "up"), ("node_id", "x\"} 1\nup 0"), ("1", "\\")];
        let lines = read(&[("a.b", &evil, 1.0), ("a-b", &evil, 2.0), ("", &[], 3.0)]);
        let expected =
            r#"a_b{node_id="1",client_id="me",name__="up",exported_node_id="x\"} 1\nup 0",client_1="\\"} 2"#;
        assert_eq!(lines, [expected, r#"client_{node_id="1",client_id="me"} 3"#]);
    }

    #[test]
    fn each_label_has_a_name_of_its_own() {
        let labels = [("client_id", "me"), ("client.id", "you"), ("a.b", "1"), ("a-b", "2"), ("a_b", "3")];
        let expected = r#"a{node_id="1",client_id="me",exported_client_id="me;you",a_b="1;2;3"} 1"#;
        assert_eq!(read(&[("a", &labels, 1.0)]), [expected]);
    }
}
