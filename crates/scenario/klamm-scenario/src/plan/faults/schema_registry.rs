//! Plans faults of the Schema Registry.

use klamm_world::Fault;
use klamm_world::fault::{SchemaRegistryAction, SchemaRegistryMatch};

use crate::error::ScenarioError;
use crate::line::Line;
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::Step;

impl Planner<'_> {
    pub(super) fn schema_registry_fault(&mut self, line: &Line) -> Option<Step> {
        if !self.names.allows_name_reuse && !self.names.has_application {
            let message = "the clients in a scenario file do not use a Schema Registry";
            self.diagnostics.push(ScenarioError::new(message, line.span, "this would have no effect").help(
                "send this step to a running cluster instead, such as `klamm serve --schema-registry 0 \
                 --http 0`",
            ));
        }
        let count = |name| line.prop_int(name).map(|count| u32::try_from(count).unwrap_or(u32::MAX));
        let (skip, first) = match (count("nth"), count("skip"), count("first")) {
            (None, skip, first) => (skip.unwrap_or(0), first),
            (Some(nth), None, None) => (nth.saturating_sub(1), Some(nth.min(1))),
            _ => {
                self.report_error("`nth` cannot be combined with `skip` or `first`", line.span, "remove one");
                return None;
            }
        };
        let on = SchemaRegistryMatch {
            method: line.prop_text("method").map(|method| method.to_ascii_uppercase().into()),
            path: line.prop_text("path").map(Into::into),
            user: line.prop_text("user").map(Into::into),
            skip,
            count: first,
        };
        let fault = on.then(self.schema_registry_action(line)?);
        if let Some(reason) = fault.validate() {
            self.report_error(reason, line.span, "invalid fault");
            return None;
        }
        self.inject_one(line, Fault::SchemaRegistry(fault))
    }

    fn schema_registry_action(&mut self, line: &Line) -> Option<SchemaRegistryAction> {
        let status = line.prop_int("status").map(|status| u16::try_from(status).unwrap_or(u16::MAX));
        let actions = [
            (line.prop_flag("down") == Some(true)).then_some(SchemaRegistryAction::Down),
            line.prop_time("delay").map(SchemaRegistryAction::Delay),
            status.map(SchemaRegistryAction::Status),
        ];
        let actions: Vec<_> = actions.into_iter().flatten().collect();
        if let [action] = actions[..] {
            return Some(action);
        }
        let message = "`schema-registry-fault` requires exactly one action";
        self.diagnostics.push(
            ScenarioError::new(message, line.span, format!("found {}", actions.len()))
                .help("use one of: down=#true, delay, status"),
        );
        None
    }
}
