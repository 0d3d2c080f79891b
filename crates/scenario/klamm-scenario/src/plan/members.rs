//! Plans the steps of the simulated consumers that join groups and poll, like `KafkaConsumer`.

use std::time::Duration;

use klamm_world::scripted::{Assignor, ConsumerOp, GroupProtocol, GroupSettings, OffsetReset, SeekTo};

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Value};
use crate::step::{MemberRequest, MemberSpec, Step};

impl Planner<'_> {
    /// Parses the offset reset policy and group settings of a consumer.
    pub(super) fn member_spec(&mut self, line: &Line) -> MemberSpec {
        let reset = match line.prop_text("reset").as_deref() {
            None | Some("latest") => OffsetReset::Latest,
            Some("earliest") => OffsetReset::Earliest,
            Some("none") => OffsetReset::None,
            Some(other) => {
                let span = line.get("reset").map_or(line.span, |value| value.span);
                let diagnostic = ScenarioError::new(
                    format!("invalid value `{other}` for `auto.offset.reset`"),
                    span,
                    "unknown",
                );
                self.diagnostics.push(diagnostic.suggest(other, ["latest", "earliest", "none"]));
                OffsetReset::Latest
            }
        };
        let group = line.prop_text("group").map(|group| {
            let mut settings = GroupSettings::new(group);
            settings.instance_id = line.prop_text("instance").map(Into::into);
            settings.session_timeout = line.prop_time("session-timeout").unwrap_or(settings.session_timeout);
            settings.heartbeat_interval = line.prop_time("heartbeat").unwrap_or(settings.heartbeat_interval);
            settings.max_poll_interval =
                line.prop_time("max-poll-interval").unwrap_or(settings.max_poll_interval);
            settings.protocol = self.protocol(line);
            self.assignor(line, &mut settings);
            settings
        });
        if group.is_none() {
            for name in
                ["instance", "protocol", "session-timeout", "heartbeat", "max-poll-interval", "assignor"]
            {
                if let Some(value) = line.get(name) {
                    let span = value.span;
                    self.report_error(
                        format!("`{name}` requires a group, but this consumer has none"),
                        span,
                        "add `group=`",
                    );
                }
            }
        }
        let metadata_max_age = line.prop_time("metadata-max-age");
        if metadata_max_age.is_some_and(|age| age < Duration::from_millis(1)) {
            self.report_error("`metadata-max-age` must be at least 1ms", line.span, "too short");
        }
        MemberSpec { metadata_max_age, reset, group }
    }

    fn protocol(&mut self, line: &Line) -> GroupProtocol {
        let Some(value) = line.get("protocol") else { return GroupProtocol::Classic };
        let span = value.span;
        match line.prop_text("protocol").unwrap_or_default().as_str() {
            "classic" => GroupProtocol::Classic,
            "consumer" => {
                for name in ["session-timeout", "heartbeat"] {
                    if let Some(value) = line.get(name) {
                        let diagnostic = ScenarioError::new(
                            format!("with the consumer protocol, `{name}` is set by the coordinator"),
                            value.span,
                            "not a consumer setting",
                        );
                        self.diagnostics.push(diagnostic.help(
                            "for example: config group.consumer.session.timeout.ms=45000 group.consumer.heartbeat.interval.ms=5000",
                        ));
                    }
                }
                GroupProtocol::Consumer
            }
            other => {
                self.report_unknown("group protocol", other, span, ["classic", "consumer"]);
                GroupProtocol::Classic
            }
        }
    }

    fn assignor(&mut self, line: &Line, settings: &mut GroupSettings) {
        let Some(value) = line.get("assignor") else { return };
        let span = value.span;
        let name = line.prop_text("assignor").unwrap_or_default();
        let known: &[&str] = match (settings.protocol, name.as_str()) {
            (GroupProtocol::Classic, "range") => return,
            (GroupProtocol::Classic, "cooperative-sticky") => {
                settings.assignors = vec![Assignor::CooperativeSticky];
                return;
            }
            (GroupProtocol::Consumer, "uniform" | "range") => {
                settings.remote_assignor = Some(name.into());
                return;
            }
            (GroupProtocol::Classic, _) => &["range", "cooperative-sticky"],
            (GroupProtocol::Consumer, _) => &["uniform", "range"],
        };
        self.report_unknown("assignor", &name, span, known.iter().copied());
    }

    /// Plans a raw request that is sent with a member's identity.
    pub(super) fn member_request(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_consumer(line)?;
        self.require_group(line, &client);
        let offset = match (line.keyword.as_str(), line.prop_int("offset")) {
            ("commit", Some(offset)) => Some((self.partition_at(line, 1)?, offset)),
            ("commit", None) => {
                self.report_error("this commit requires an offset", line.span, "for example: offset=5");
                return None;
            }
            _ => None,
        };
        let generation = line.prop_int("generation").and_then(|generation| i32::try_from(generation).ok());
        let error = line.prop_text("error").unwrap_or_else(|| "NONE".to_owned());
        let wait = self.waits(line);
        Some(Step::MemberRequest(MemberRequest { client, generation, offset, error, wait }))
    }

    pub(super) fn member_step(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_consumer(line)?;
        let (mut error, mut wait, mut timeout) = ("NONE".to_owned(), true, Duration::from_secs(60));
        let mut min_records = 0;
        let op = match line.keyword.as_str() {
            "subscribe" => {
                let mut topics = Vec::new();
                for at in 1..line.args.len() {
                    let topic = line.text(at);
                    if !self.names.topics.contains_key(&topic) {
                        self.unknown_topic(&topic, line.args[at].span);
                    }
                    topics.push(topic.into());
                }
                self.require_group(line, &client);
                self.record_group_use(&client, true);
                ConsumerOp::Subscribe(topics)
            }
            "unsubscribe" => ConsumerOp::Unsubscribe,
            "assign" => {
                let partitions: Vec<_> =
                    (1..line.args.len()).filter_map(|at| self.partition_at(line, at)).collect();
                ConsumerOp::Assign(partitions)
            }
            "poll" => {
                error = line.prop_text("error").unwrap_or(error);
                wait = self.waits(line);
                let within = line.prop_time("within").unwrap_or(Duration::from_secs(5));
                timeout = within + Duration::from_secs(60);
                min_records = usize::try_from(line.prop_int("at-least").unwrap_or(0)).unwrap_or(usize::MAX);
                ConsumerOp::Poll { at_least: self.poll_limit(line, wait), within }
            }
            "seek" => self.seek(line)?,
            "commit" => {
                self.require_group(line, &client);
                self.record_group_use(&client, false);
                error = line.prop_text("error").unwrap_or(error);
                wait = self.waits(line);
                let offsets = match line.prop_int("offset") {
                    Some(offset) => Some(vec![(self.partition_at(line, 1)?, offset.into())]),
                    None => None,
                };
                ConsumerOp::Commit(offsets)
            }
            "fetch-from" => ConsumerOp::FetchFrom(match line.args.get(1) {
                Some(_) => Some(self.broker(line, 1)?),
                None => None,
            }),
            "kill-consumer" => return Some(Step::KillMember(client)),
            _ => return None,
        };
        Some(Step::Member { client, op, error, min_records, wait, timeout })
    }

    /// Returns the number of records after which a poll returns early.
    fn poll_limit(&mut self, line: &Line, wait: bool) -> u64 {
        let [at_least, stop_after] =
            ["at-least", "stop-after"].map(|name| line.prop_int(name).filter(|count| *count > 0));
        let span = line.get("at-least").map_or(line.span, |value| value.span);
        if at_least.is_some() && !wait {
            self.diagnostics.push(
                ScenarioError::new("`at-least` cannot be checked with `wait=#false`", span, "never checked")
                    .help("remove `wait=#false`, or use `stop-after` to only end the poll early"),
            );
        }
        if stop_after.is_some() && stop_after < at_least {
            self.report_error(
                "`at-least` is greater than `stop-after`",
                span,
                "lower it, or remove one of them",
            );
        }
        stop_after.or(at_least).map_or(u64::MAX, i64::unsigned_abs)
    }

    fn seek(&mut self, line: &Line) -> Option<ConsumerOp> {
        let partition = self.partition_at(line, 1)?;
        let epoch = line.prop_int("epoch").and_then(|epoch| i32::try_from(epoch).ok());
        let to = match (line.prop_text("to").as_deref(), line.prop_int("offset")) {
            (Some("beginning"), None) => SeekTo::Beginning,
            (Some("end"), None) => SeekTo::End,
            (None, Some(offset)) => SeekTo::Offset { offset, leader_epoch: epoch },
            _ => {
                self.report_error(
                    "`seek` requires one of `to=beginning`, `to=end` and `offset=`",
                    line.span,
                    "missing or invalid target",
                );
                return None;
            }
        };
        Some(ConsumerOp::Seek { partition, to })
    }

    fn require_group(&mut self, line: &Line, client: &str) {
        if !self.names.group_consumers.contains(client) {
            let message = format!("`{client}` has no group");
            let span = line.args.first().map_or(line.span, |arg| arg.span);
            self.diagnostics.push(
                ScenarioError::new(message, span, "not a group member")
                    .help(format!("declare it with `consumer {client} group=g`")),
            );
        }
    }

    /// Resolves the group in the first argument. Without an application, it must be a consumer's
    /// group, because nothing else creates one.
    pub(super) fn resolve_group(&mut self, line: &Line) -> Option<String> {
        let group = line.text(0);
        if self.names.groups.contains(&group) || self.names.has_application {
            return Some(group);
        }
        let diagnostic = ScenarioError::new(
            format!("no consumer is in group `{group}`"),
            line.args.first()?.span,
            "unknown group",
        );
        self.diagnostics.push(if self.names.groups.is_empty() {
            diagnostic
                .help(format!("start a consumer first; in a scenario file, with `consumer c group={group}`"))
        } else {
            diagnostic.suggest(&group, self.names.groups.iter().map(String::as_str))
        });
        None
    }

    /// Returns the offset in the argument at index `at`.
    pub(super) fn offset_at(line: &Line, at: usize) -> Option<i64> {
        match line.args.get(at)?.value {
            Value::Int(offset) => Some(offset),
            _ => None,
        }
    }
}
