//! Plans request and response faults.

use klamm_common::TopicPartition;
use klamm_wire::api::APIS;
use klamm_wire::request_groups::GROUP_APIS;
use klamm_wire::request_transactions::TRANSACTION_APIS;
use klamm_wire::{ApiKey, ErrorCode, StrBytes};
use klamm_world::fault::{Chance, RequestAction, RequestMatch, RequestOrigin};

use crate::error::ScenarioError;
use crate::line::{Line, Span, Value};
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::Step;
use crate::syntax::validate::parse_partition;

impl Planner<'_> {
    pub(super) fn request_fault(&mut self, line: &Line) -> Option<Step> {
        let mut on = RequestMatch::any();
        if !line.args.is_empty() {
            on.api = Some(self.api_at(line, 0)?);
        }
        if let Some(from) = line.prop_text("from") {
            let span = line.get("from")?.span;
            on.from = Some(match (from.as_str(), from.parse::<i64>()) {
                ("clients", _) => RequestOrigin::Clients,
                ("nodes", _) => RequestOrigin::Nodes,
                ("any", _) => RequestOrigin::Any,
                (_, Ok(id)) => RequestOrigin::Node(self.resolve_node(id, span)?),
                _ => {
                    let diagnostic =
                        ScenarioError::new(format!("unknown request origin `{from}`"), span, "unknown");
                    self.diagnostics.push(diagnostic.help(
                        "use `clients`, `nodes`, `any` or a node id; to match one client, use `client=`",
                    ));
                    return None;
                }
            });
        }
        if let (Some(to), Some(value)) = (line.prop_int("to"), line.get("to")) {
            on.to = Some(self.resolve_node(to, value.span)?);
        }
        on.client_id = line.prop_text("client").map(StrBytes::from);
        on.apply_default_sender();
        if let (Some(RequestOrigin::Node(from)), Some(to), Some(value)) = (on.from, on.to, line.get("to"))
            && from == to
        {
            self.report_error(
                format!("node {from} does not send requests to itself"),
                value.span,
                "no request would match",
            );
        }
        on.topic = line.prop_text("topic").map(StrBytes::from);
        if let (Some(topic), Some(value)) = (line.prop_text("topic"), line.get("topic")) {
            self.check_topic_filter(&topic, value.span);
        }
        if line.get("of").is_some() {
            on = on.topic_partition(&self.partition_filter(line)?);
        }
        let count = |name: &str| line.prop_int(name).and_then(|count| u32::try_from(count).ok());
        if let Some(nth) = count("nth") {
            on = on.nth(nth);
        }
        on.skip = count("skip").unwrap_or(on.skip);
        on.count = count("first").or(on.count);
        if on.count == Some(0) || count("nth") == Some(0) {
            self.report_error(
                "`first` and `nth` must be at least 1",
                line.span,
                "requests are counted from 1",
            );
        }
        on.chance = match line.get("chance").map(|value| &value.value) {
            Some(Value::Real(share)) => Some(Chance::millionths((share * 1e6) as u32)),
            Some(Value::Int(share)) => Some(Chance::percent(if *share > 0 { 100 } else { 0 })),
            _ => None,
        };
        let action = self.action(line)?;
        let filters = [
            ("group", "group", "consumer", &GROUP_APIS[..]),
            ("transactional-id", "transactional id", "producer", &TRANSACTION_APIS[..]),
        ];
        for (name, noun, client, apis) in filters {
            if let (Some(value), Some(api)) = (line.get(name), on.api.filter(|api| !apis.contains(api))) {
                let message = format!("{api:?} requests do not name a {noun}");
                let diagnostic = ScenarioError::new(message, value.span, "no request would match");
                self.diagnostics
                    .push(diagnostic.help(format!("to match one {client}'s requests, use `client=`")));
            }
        }
        on.group = line.prop_text("group").map(StrBytes::from);
        on.transactional_id = line.prop_text("transactional-id").map(StrBytes::from);
        let mut fault = on.then(action);
        fault.errors_after_handling = line.get("error-after").is_some();
        self.inject_one(line, fault.into())
    }

    /// Resolves the API that an argument names.
    pub(super) fn api_at(&mut self, line: &Line, at: usize) -> Option<ApiKey> {
        let (name, span) = (line.text(at), line.args.get(at)?.span);
        let Some(api) = APIS.iter().find(|api| api.name == name) else {
            let diagnostic = ScenarioError::new(format!("unknown Kafka API `{name}`"), span, "unknown API");
            self.diagnostics.push(diagnostic.suggest(&name, APIS.iter().map(|api| api.name)));
            return None;
        };
        if !api.served {
            self.report_error(format!("klamm does not support `{name}`"), span, "no request would match");
            return None;
        }
        Some(api.key)
    }

    /// Checks the topic that a request fault names. It need not exist yet: a file must create it on
    /// some line, and in a running cluster any client may create it.
    pub(super) fn check_topic_filter(&mut self, topic: &str, span: Span) {
        if !self.names.allows_name_reuse {
            self.check_topic_is_created(topic, span);
        }
    }

    /// Resolves the partition that a request fault names. Its topic need not exist yet.
    fn partition_filter(&mut self, line: &Line) -> Option<TopicPartition> {
        let text = line.prop_text("of")?;
        let (topic, index) = parse_partition(&text)?;
        if self.names.topics.contains_key(topic) {
            return self.partition_prop(line, "of");
        }
        self.check_topic_filter(topic, line.get("of")?.span);
        Some(TopicPartition::new(topic.to_owned(), index))
    }

    fn action(&mut self, line: &Line) -> Option<RequestAction> {
        let count = |name: &str| line.prop_int(name).and_then(|count| u32::try_from(count).ok());
        let mut actions = Vec::new();
        if let Some(what) = line.prop_text("do") {
            actions.push(match what.as_str() {
                "drop" => RequestAction::Drop,
                "drop-response" => RequestAction::DropResponse,
                "hold" => RequestAction::Hold,
                "hold-response" => RequestAction::HoldResponse,
                "close-before" => RequestAction::CloseBefore,
                "close-after" => RequestAction::CloseAfter,
                _ => {
                    let diagnostic = ScenarioError::new(
                        format!("unknown fault action `{what}`"),
                        line.get("do")?.span,
                        "unknown",
                    );
                    let known =
                        ["drop", "drop-response", "hold", "hold-response", "close-before", "close-after"];
                    self.diagnostics.push(diagnostic.suggest(&what, known));
                    return None;
                }
            });
        }
        actions.extend(line.prop_time("delay").map(RequestAction::Delay));
        let errors = ["error", "error-after"].into_iter().filter_map(|name| line.prop_text(name));
        actions.extend(errors.filter_map(|error| ErrorCode::from_name(&error)).map(RequestAction::Error));
        actions.extend(line.prop_time("delay-response").map(RequestAction::DelayResponse));
        actions.extend(count("truncate-response").map(|bytes| RequestAction::Truncate { bytes }));
        actions.extend(count("corrupt-response").map(|byte| RequestAction::Corrupt { byte, mask: 0 }));
        actions.extend(line.prop_time("throttle").map(RequestAction::Throttle));
        if let [action] = actions[..] {
            return Some(action);
        }
        self.diagnostics.push(
            ScenarioError::new(
                "`fault` requires exactly one action",
                line.span,
                format!("found {}", actions.len()),
            )
            .help(
                "use one of: do, error, error-after, delay, delay-response, truncate-response, \
                 corrupt-response, throttle",
            ),
        );
        None
    }
}
