//! Plans admin steps.

use super::Planner;
use super::read::Read;
use super::steps::error;
use crate::error::Mistake;
use crate::line::Line;
use crate::step::{Admin, Resource, Step};

impl Planner<'_> {
    pub(super) fn alter_config(&mut self, line: &Line) -> Option<Step> {
        let resource = match (line.prop_text("group"), line.args.first()) {
            (Some(_), Some(_)) => {
                self.wrong("cannot alter a topic and a group in one step", line.span, "specify only one");
                return None;
            }
            (Some(_), None) if line.get("broker").is_some() => {
                self.wrong("cannot alter a broker and a group in one step", line.span, "specify only one");
                return None;
            }
            (Some(group), None) => Resource::Group(group),
            (None, Some(arg)) => {
                let topic = line.text(0);
                if !self.names.topics.contains_key(&topic) && error(line) == "NONE" {
                    self.unknown_topic(&topic, arg.span);
                    return None;
                }
                Resource::Topic(topic)
            }
            (None, None) => Resource::Broker(self.broker_prop(line, "broker")),
        };
        let configs = line.configs();
        if configs.is_empty() {
            self.wrong(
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
        Some(Step::Admin { ask: Admin::AlterConfig { resource, configs }, error: error(line), wait: true })
    }

    pub(super) fn ask(&mut self, line: &Line) -> Option<Admin> {
        Some(match line.word.as_str() {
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
                        self.wrong(
                            format!("the partition count of topic `{topic}` is already {before}"),
                            span,
                            "must be greater than the current count",
                        );
                    }
                }
                Admin::AddPartitions { topic, count }
            }
            "delete-records" => {
                let partition = self.partition_at(line, 0)?;
                // -1 means the high watermark.
                let before = line.prop_int("before").unwrap_or(-1);
                Admin::DeleteRecords { partition, before }
            }
            "metadata" => self.metadata(line),
            "elect" => {
                let how = line.text(0);
                if !matches!(how.as_str(), "preferred" | "unclean") {
                    let mistake =
                        Mistake::new(format!("unknown election type `{how}`"), line.args[0].span, "unknown");
                    self.mistakes.push(mistake.suggest(&how, ["preferred", "unclean"]));
                }
                Admin::Elect { unclean: how == "unclean", partition: self.partition_at(line, 1)? }
            }
            "reassign" => {
                let partition = self.partition_at(line, 0)?;
                let to = self.brokers_prop(line, "to");
                if to.is_some() == line.prop_flag("cancel").unwrap_or(false) {
                    self.wrong(
                        "`reassign` requires either `to` or `cancel`",
                        line.span,
                        "for example: to=\"1,2,4\"",
                    );
                    return None;
                }
                if let Some(to) = &to {
                    self.moved(&partition, to);
                }
                Admin::Reassign { partition, to }
            }
            _ => Admin::Unregister(self.broker(line, 0)?),
        })
    }
}
