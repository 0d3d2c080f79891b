//! Plans disk faults.

use klamm_world::Fault;
use klamm_world::fault::{DiskFault, DiskLocation, DiskOperation, DiskScope};

use crate::error::ScenarioError;
use crate::line::Line;
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::Step;

impl Planner<'_> {
    fn operation(&mut self, line: &Line, name: &str) -> Option<DiskOperation> {
        Some(match line.prop_text(name)?.as_str() {
            "read" => DiskOperation::Read,
            "write" => DiskOperation::Write,
            "flush" => DiskOperation::Flush,
            other => {
                self.report_unknown(
                    "disk operation",
                    other,
                    line.get(name)?.span,
                    ["read", "write", "flush"],
                );
                return None;
            }
        })
    }

    pub(super) fn disk(&mut self, line: &Line) -> Option<Step> {
        let node = *self.nodes(line).first()?;
        let scope = match (line.get("of").is_some(), line.prop_text("path")) {
            (true, _) => {
                let partition = self.partition_prop(line, "of")?;
                if !self.check_may_host(node, &partition, line.get("of")?.span) {
                    return None;
                }
                DiskScope::Partition(partition)
            }
            (false, Some(path)) => DiskScope::Path(path),
            (false, None) => DiskScope::Everything,
        };
        let count = |name: &str| line.prop_int(name).and_then(|count| u64::try_from(count).ok());
        let mut faults = Vec::new();
        if line.prop_flag("full") == Some(true) {
            faults.push(DiskFault::Full {
                scope: scope.clone(),
                after_bytes: count("after-bytes").unwrap_or(0),
            });
        }
        if line.get("error").is_some() {
            let on = self.operation(line, "error")?;
            let times = count("times").and_then(|times| u32::try_from(times).ok());
            faults.push(DiskFault::Error { scope: scope.clone(), on, times });
        }
        if let Some(by) = line.prop_time("slow") {
            let on =
                if line.get("on").is_some() { self.operation(line, "on")? } else { DiskOperation::Write };
            faults.push(DiskFault::Slow { scope: scope.clone(), on, by });
        }
        if line.prop_flag("lost") == Some(true) {
            faults.push(DiskFault::LostDirectory { scope });
        }
        if let Some(offset) = line.prop_int("rot") {
            let partition = self.partition_prop(line, "of")?;
            let byte = count("byte").and_then(|byte| u32::try_from(byte).ok()).unwrap_or(61);
            let mask = count("mask").and_then(|mask| u8::try_from(mask).ok()).unwrap_or(0);
            faults.push(DiskFault::BitRot { place: DiskLocation::Batch { partition, offset, byte }, mask });
        }
        let capacity = count("capacity");
        let kinds = faults.len() + usize::from(capacity.is_some());
        if kinds != 1 {
            self.diagnostics.push(
                ScenarioError::new(
                    "`disk` requires exactly one kind of fault",
                    line.span,
                    format!("found {kinds}"),
                )
                .help("use one of: full=#true, capacity=20000000, error=write, slow=2s, lost=#true, rot=5"),
            );
            return None;
        }
        if let Some(bytes) = capacity {
            if let Some(other) = line.get("of").or_else(|| line.get("after-bytes")) {
                self.report_error(
                    "`capacity` applies to a whole disk, or with `path` to a log directory",
                    other.span,
                    "remove this",
                );
            }
            self.names.may_halt.insert(node);
            return self.inject_one(line, Fault::disk_capacity(node, bytes, line.prop_text("path")));
        }
        let fault = faults.pop()?;
        if !matches!(fault, DiskFault::Slow { .. }) {
            self.names.may_halt.insert(node);
        }
        self.inject_one(line, Fault::Disk { node, fault })
    }
}
