//! Plans the steps that inject a common failure.

use bytes::Bytes;
use klamm_wire::ErrorCode;
use klamm_world::Fault;
use klamm_world::fault::NodeFault;

use crate::line::Line;
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::Step;

impl Planner<'_> {
    /// Returns `None` if the line is invalid or has another keyword.
    pub(super) fn recipe(&mut self, line: &Line) -> Option<Step> {
        let key = line.prop_text("key").map(Bytes::from);
        let mut spec = match line.keyword.as_str() {
            "lose-ack" => Fault::lose_ack(self.future_topic(line)?),
            "reject-produce" => {
                let error = line.prop_text("error").and_then(|name| ErrorCode::from_name(&name));
                Fault::reject_produce(self.future_topic(line)?, error.unwrap_or(ErrorCode::InvalidRecord))
            }
            "lose-unreplicated-records" => {
                Fault::lose_unreplicated_records(self.partition_to_fail_over(line)?)
            }
            "rebalance-mid-batch" => Fault::rebalance_mid_batch(self.any_group(line)?),
            "redeliver" => Fault::redeliver(self.any_group(line)?, self.positive(line, "records")?),
            "time-out-transaction" => Fault::time_out_transaction(line.text(0)),
            "time-out-next-transaction" => Fault::time_out_next_transaction(line.text(0)),
            "move-group-coordinator" => return self.any_group(line).map(Step::MoveGroupCoordinator),
            "move-transaction-coordinator" => return Some(Step::MoveTransactionCoordinator(line.text(0))),
            "insert-tombstone" => Fault::insert_tombstone(self.partition_at(line, 0)?, key),
            "insert-poison-pill" => Fault::insert_poison_pill(self.partition_at(line, 0)?, key),
            "restart-at-new-address" => {
                let broker = self.broker(line, 0)?;
                self.require_controller(line);
                for nodes in [&mut self.names.down, &mut self.names.maybe_down, &mut self.names.paused] {
                    nodes.remove(&broker);
                }
                self.track_process(broker, NodeFault::Start);
                Fault::restart_at_new_address(broker)
            }
            "add-broker" => Fault::add_broker(self.new_broker(line)?, line.prop_text("rack").map(Into::into)),
            "replace-disk" => {
                let broker = self.broker(line, 0)?;
                self.names.down.insert(broker);
                self.names.paused.remove(&broker);
                Fault::replace_disk(broker)
            }
            "skip-offsets" => Fault::skip_offsets(self.partition_at(line, 0)?, line.text(1).parse().ok()?),
            "brokers-down" => Fault::BrokersDown,
            "brokers-unresponsive" => Fault::brokers_unresponsive(),
            "not-enough-replicas" => Fault::not_enough_replicas(self.future_topic(line)?),
            "expire-credentials" => Fault::ExpireCredentials,
            "remove-leader" => {
                self.require_controller(line);
                Fault::remove_leader(self.partition_at(line, 0)?)
            }
            "stale-metadata" => Fault::stale_metadata(self.broker(line, 0)?),
            "limit-api-version" => {
                let Ok(version) = line.text(2).parse() else {
                    self.report_error("the version is too high", line.args.get(2)?.span, "no API has it");
                    return None;
                };
                Fault::limit_api_version(self.broker(line, 0)?, self.api_at(line, 1)?, version)
            }
            "rolling-restart" => {
                self.require_controller(line);
                for broker in self.names.brokers.clone() {
                    self.track_process(broker, NodeFault::Start);
                }
                return Some(Step::RollingRestart);
            }
            "recreate-topic" => {
                let topic = line.text(0);
                if !self.names.topics.contains_key(&topic) {
                    self.unknown_topic(&topic, line.args.first()?.span);
                }
                return Some(Step::RecreateTopic(topic));
            }
            _ => return None,
        };
        if let Some(client) = line.prop_text("client") {
            spec = spec.client_id(client);
        }
        if line.get("nth").is_some() {
            spec = spec.nth(self.positive(line, "nth")?);
        }
        self.inject_one(line, spec)
    }

    /// Returns the topic in the first argument, which need not exist yet.
    fn future_topic(&mut self, line: &Line) -> Option<String> {
        let topic = line.text(0);
        self.check_topic_filter(&topic, line.args.first()?.span);
        Some(topic)
    }

    /// Returns the group in the first argument. A file must declare it. In a running cluster any
    /// client may create it, so the step checks it when it runs.
    fn any_group(&mut self, line: &Line) -> Option<String> {
        let group = line.text(0);
        let is_declared = self.names.groups.iter().any(|own| klamm_world::fault::matches_glob(&group, own));
        if self.names.allows_name_reuse || is_declared { Some(group) } else { self.resolve_group(line) }
    }

    /// Returns a property that is at least 1, which is also its default.
    fn positive(&mut self, line: &Line, name: &str) -> Option<u32> {
        let value = u32::try_from(line.prop_int(name).unwrap_or(1)).ok().filter(|value| *value > 0);
        if value.is_none() {
            let message = format!("`{name}` must be between 1 and {}", u32::MAX);
            self.report_error(message, line.get(name)?.span, "out of range");
        }
        value
    }
}
