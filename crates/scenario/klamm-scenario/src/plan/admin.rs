//! Plans admin steps.

use klamm_common::TopicPartition;
use klamm_world::is_internal_topic;

use super::Planner;
use super::steps::error;
use super::values::LineValues;
use crate::line::Line;
use crate::step::{AdminOp, Resource, Step};
use crate::syntax::validate::parse_partition;

/// Parses a partition of an internal topic. Only the run can show whether it exists.
fn internal_partition(text: &str) -> Option<TopicPartition> {
    let (topic, index) = parse_partition(text)?;
    is_internal_topic(topic).then(|| TopicPartition::new(topic.to_owned(), index))
}

impl Planner<'_> {
    /// Like `partition_at`, but also accepts a partition of an internal topic.
    pub(super) fn any_partition_at(&mut self, line: &Line, at: usize) -> Option<TopicPartition> {
        internal_partition(&line.text(at)).or_else(|| self.partition_at(line, at))
    }

    pub(super) fn alter_config(&mut self, line: &Line) -> Option<Step> {
        let resource = match (line.prop_text("group"), line.args.first()) {
            (Some(_), Some(_)) => {
                self.report_error(
                    "cannot alter a topic and a group in one step",
                    line.span,
                    "specify only one",
                );
                return None;
            }
            (Some(_), None) if line.get("broker").is_some() => {
                self.report_error(
                    "cannot alter a broker and a group in one step",
                    line.span,
                    "specify only one",
                );
                return None;
            }
            (Some(group), None) => Resource::Group(group),
            (None, Some(arg)) => {
                let topic = line.text(0);
                let may_exist = self.names.topics.contains_key(&topic) || is_internal_topic(&topic);
                if !may_exist && error(line) == "NONE" {
                    self.unknown_topic(&topic, arg.span);
                    return None;
                }
                Resource::Topic(topic)
            }
            (None, None) => Resource::Broker(self.broker_prop(line, "broker")),
        };
        let configs = line.configs();
        if configs.is_empty() {
            self.report_error(
                "`alter-config` requires at least one configuration property",
                line.span,
                "for example: alter-config t min.insync.replicas=1",
            );
        }
        match &resource {
            _ if error(line) != "NONE" => {}
            Resource::Topic(_) => self.topic_configs(line),
            Resource::Broker(_) => self.dynamic_configs(line),
            Resource::Group(_) => self.group_configs(line),
        }
        Some(Step::Admin { op: AdminOp::AlterConfig { resource, configs }, error: error(line), wait: true })
    }

    pub(super) fn admin_request(&mut self, line: &Line) -> Option<AdminOp> {
        Some(match line.keyword.as_str() {
            "add-partitions" => {
                let topic = line.text(0);
                let count = line.text(1).parse().ok()?;
                if error(line) == "NONE" {
                    if !self.names.topics.contains_key(&topic) {
                        self.unknown_topic(&topic, line.args[0].span);
                        return None;
                    }
                    let before = self.names.topics.insert(topic.clone(), count);
                    if let Some(before) = before.filter(|before| *before >= count) {
                        let span = line.args.get(1).map_or(line.span, |arg| arg.span);
                        self.report_error(
                            format!("the partition count of topic `{topic}` is already {before}"),
                            span,
                            "must be greater than the current count",
                        );
                    }
                }
                AdminOp::AddPartitions { topic, count }
            }
            "delete-records" => {
                let partition = self.partition_at(line, 0)?;
                // -1 means the high watermark.
                let before = line.prop_int("before").unwrap_or(-1);
                AdminOp::DeleteRecords { partition, before }
            }
            "metadata" => self.metadata(line),
            "elect" => {
                let election_type = line.text(0);
                if !matches!(election_type.as_str(), "preferred" | "unclean") {
                    self.report_unknown(
                        "election type",
                        &election_type,
                        line.args[0].span,
                        ["preferred", "unclean"],
                    );
                }
                let partition = self.any_partition_at(line, 1)?;
                AdminOp::Elect { unclean: election_type == "unclean", partition }
            }
            "reassign" => {
                let partition = self.any_partition_at(line, 0)?;
                let to = self.brokers_prop(line, "to");
                if to.is_some() == line.prop_flag("cancel").unwrap_or(false) {
                    self.report_error(
                        "`reassign` requires either `to` or `cancel`",
                        line.span,
                        "for example: to=\"1,2,4\"",
                    );
                    return None;
                }
                if let Some(to) = &to {
                    self.record_reassignment(&partition, to);
                }
                AdminOp::Reassign { partition, to }
            }
            "upgrade-feature" => {
                let Ok(level) = line.text(1).parse() else {
                    let message = format!("feature level {} is too high", line.text(1));
                    self.report_error(message, line.args.get(1)?.span, "must be at most 32767");
                    return None;
                };
                AdminOp::UpgradeFeature { feature: line.text(0), level }
            }
            _ => AdminOp::Unregister(self.broker(line, 0)?),
        })
    }
}
