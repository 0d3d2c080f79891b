//! Converts the metrics that clients pushed to Prometheus series. Clients choose the names, so they
//! are sanitized to keep the output well-formed.

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_world::ClientSeries;

/// Label names and values.
pub(crate) type Labels = Vec<(String, String)>;

/// Client metric values, by metric name and labels.
#[derive(Default)]
pub(crate) struct ClientFamilies(SortedMap<String, (bool, SortedMap<Labels, f64>)>);

impl ClientFamilies {
    /// Adds the metrics that a broker's clients pushed. If `node` is given, each series gets a
    /// `node_id` label.
    pub(crate) fn add(&mut self, series: Vec<ClientSeries>, node: Option<NodeId>) {
        for ClientSeries { name, whose, labels, value, counts } in series {
            let node_label = node.map(|node| ("node_id".to_owned(), node.to_string()));
            let reserved: Labels = node_label.into_iter().chain(whose).collect();
            let mut sanitized = reserved.clone();
            for (name, value) in labels {
                let mut name = sanitize_name(&name);
                if reserved.iter().any(|(taken, _)| *taken == name) {
                    // Prometheus uses the same prefix for a scraped label that conflicts with one
                    // of its own.
                    name.insert_str(0, "exported_");
                }
                // If two names sanitize to the same label, join their values, as OpenTelemetry
                // does.
                match sanitized.iter_mut().find(|(taken, _)| *taken == name) {
                    Some((_, values)) => *values = format!("{values};{value}"),
                    None => sanitized.push((name, value)),
                }
            }
            // The first series determines the type, because one name cannot be both a counter and a
            // gauge.
            let (_, values) =
                self.0.entry(sanitize_name(&name)).or_insert_with(|| (counts, SortedMap::new()));
            values.insert(sanitized, value);
        }
    }

    /// Returns each metric's name, whether it is a counter, and its values.
    pub(crate) fn families(self) -> impl Iterator<Item = (String, bool, SortedMap<Labels, f64>)> {
        self.0.into_iter().map(|(name, (counts, values))| (name, counts, values))
    }
}

/// Sanitizes a name for Prometheus: letters, digits and underscores, starting with a letter.
fn sanitize_name(text: &str) -> String {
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
    use crate::prometheus_format::Exposition;

    /// A metric name, labels and a value.
    type TestSeries<'a> = (&'a str, &'a [(&'a str, &'a str)], f64);

    /// Renders one client's series and returns the sample lines.
    fn render(series: &[TestSeries<'_>]) -> Vec<String> {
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
    fn client_names_and_values_are_escaped() {
        let hostile = [("__name__", "up"), ("node_id", "x\"} 1\nup 0"), ("1", "\\")];
        let lines = render(&[("a.b", &hostile, 1.0), ("a-b", &hostile, 2.0), ("", &[], 3.0)]);
        let expected =
            r#"a_b{node_id="1",client_id="me",name__="up",exported_node_id="x\"} 1\nup 0",client_1="\\"} 2"#;
        assert_eq!(lines, [expected, r#"client_{node_id="1",client_id="me"} 3"#]);
    }

    #[test]
    fn conflicting_label_names_are_merged_or_prefixed() {
        let labels = [("client_id", "me"), ("client.id", "you"), ("a.b", "1"), ("a-b", "2"), ("a_b", "3")];
        let expected = r#"a{node_id="1",client_id="me",exported_client_id="me;you",a_b="1;2;3"} 1"#;
        assert_eq!(render(&[("a", &labels, 1.0)]), [expected]);
    }
}
