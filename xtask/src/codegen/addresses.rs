//! Generates the table that `klamm_wire::addresses` uses to find node addresses in a response, for
//! each API and version.

use std::collections::BTreeMap;
use std::fmt::Write;

use anyhow::{Context, Result, anyhow, bail};

use super::limits::{Ops, size, structure};
use super::rust::BANNER;
use super::schema::{Field, Message, Type};

/// Responses whose hosts belong to applications (`application.server` in Kafka Streams), not
/// brokers.
const OF_APPLICATIONS: &[&str] = &["StreamsGroupDescribeResponse", "StreamsGroupHeartbeatResponse"];

/// The module `addresses/table.rs`.
pub(super) fn table(messages: &[Message]) -> Result<String> {
    let mut table = Table::default();
    // Program 0 is for responses without an address.
    table.index_of(Vec::new());
    let mut responses = BTreeMap::new();
    for message in messages.iter().filter(|message| message.kind == "response") {
        let key = message.api_key.context("a response without apiKey")?;
        let programs = (message.versions.min..=message.versions.max)
            .map(|version| table.response(message, version))
            .collect::<Result<Vec<_>>>()
            .with_context(|| message.name.clone())?;
        responses.insert(key, (message.versions.min, programs));
    }
    table.render(&responses)
}

/// The deduplicated programs.
#[derive(Default)]
struct Table {
    programs: BTreeMap<Vec<String>, usize>,
    tags: BTreeMap<Vec<(u32, usize)>, usize>,
}

impl Table {
    fn index_of(&mut self, ops: Vec<String>) -> usize {
        let next = self.programs.len();
        *self.programs.entry(ops).or_insert(next)
    }

    /// Builds the program for a response, from its header to its last address.
    fn response(&mut self, message: &Message, version: i16) -> Result<usize> {
        let (mut last, mut is_tagged) = (None, false);
        for (at, field) in message.fields.iter().enumerate() {
            if contains_address(message, &message.fields, field, version)? {
                last = Some(at);
                is_tagged |= field.tagged.contains(version);
            }
        }
        let Some(last) = last.filter(|_| !OF_APPLICATIONS.contains(&&*message.name)) else {
            return Ok(0);
        };
        let is_flexible = message.flexible.contains(version);
        let mut ops = Ops::default();
        ops.push("Skip(4)".to_owned());
        if is_flexible {
            ops.push(self.tags(Vec::new()));
        }
        // Tagged fields follow all other fields.
        let fields = if is_tagged { &message.fields } else { &message.fields[..=last] };
        let mut body = self.program(message, fields, version, false)?;
        if is_flexible && !is_tagged {
            body.pop();
        }
        body.into_iter().for_each(|op| ops.push(op));
        Ok(self.index_of(ops.done()))
    }

    fn tags(&mut self, tags: Vec<(u32, usize)>) -> String {
        let next = self.tags.len();
        format!("Tags({})", *self.tags.entry(tags).or_insert(next))
    }

    /// Builds the ops for a struct's fields in one version. `named` is whether an enclosing struct
    /// has a node ID.
    fn program(
        &mut self,
        message: &Message,
        fields: &[Field],
        version: i16,
        named: bool,
    ) -> Result<Vec<String>> {
        let there = |field: &&Field| field.versions.contains(version);
        let is_node = |field: &Field| matches!(&*field.name, "NodeId" | "BrokerId" | "LeaderId");
        let has_address = has_address(message, fields, version)?;
        let named = named || has_address && fields.iter().filter(there).any(is_node);
        if is_address(fields, version) && !named {
            bail!("found an address without an enclosing node ID");
        }
        let mut ops = Ops::default();
        for field in fields.iter().filter(there) {
            if field.tag.is_some() && field.tagged.contains(version) {
                continue;
            }
            if has_address && is_node(field) {
                ops.push("Node".to_owned());
            } else if is_address(fields, version) && field.name == "Host" {
                let compact = message.flexible.contains(version);
                ops.push(if compact { "CompactHost" } else { "Host" }.to_owned());
            } else if is_address(fields, version) && field.name == "Port" {
                let Type::Primitive(kind) = &field.kind else { bail!("a port must be a number") };
                ops.push(format!("Port({})", size(kind)?));
            } else {
                self.field(&mut ops, message, field, version, named)?;
            }
        }
        if message.flexible.contains(version) {
            let mut tags = Vec::new();
            for field in fields.iter().filter(|field| field.tagged.and(field.versions).contains(version)) {
                if contains_address(message, fields, field, version)? {
                    let mut content = Ops::default();
                    self.field(&mut content, message, field, version, named)?;
                    let program = self.index_of(content.done());
                    tags.push((field.tag.context("a tagged field without a tag")?, program));
                }
            }
            tags.sort_unstable();
            ops.push(self.tags(tags));
        }
        Ok(ops.done())
    }

    fn field(
        &mut self,
        ops: &mut Ops,
        message: &Message,
        field: &Field,
        version: i16,
        named: bool,
    ) -> Result<()> {
        let compact = message.flexible.contains(version);
        // In non-flexible versions, no field with a 4-byte length precedes an address.
        let many = |bytes: usize| match compact {
            true => Ok(format!("Compact({bytes})")),
            false => Err(anyhow!("{}: a length of four bytes is not supported", field.name)),
        };
        match &field.kind {
            Type::Primitive(kind) => match kind.as_str() {
                "string" if !compact => ops.push("Short".to_owned()),
                "string" | "bytes" | "records" => ops.push(many(1)?),
                fixed => ops.skip(size(fixed)?),
            },
            Type::Struct(_) if field.nullable.contains(version) => {
                bail!("{}: nullable structs are not supported", field.name)
            }
            Type::Struct(name) => {
                let program = self.program(message, structure(message, name)?, version, named)?;
                program.into_iter().for_each(|op| ops.push(op));
            }
            Type::Array(element) => {
                let program = match element.as_ref() {
                    Type::Array(_) => bail!("{}: arrays of arrays are not supported", field.name),
                    Type::Struct(name) => self.program(message, structure(message, name)?, version, named)?,
                    Type::Primitive(kind) => match kind.as_str() {
                        "string" if compact => vec![many(1)?],
                        "string" => vec!["Short".to_owned()],
                        "bytes" | "records" => bail!("{}: arrays of bytes are not supported", field.name),
                        fixed => {
                            ops.push(many(size(fixed)?)?);
                            return Ok(());
                        }
                    },
                };
                let name = if compact { "CompactArray" } else { "Array" };
                ops.push(format!("{name}({})", self.index_of(program)));
            }
        }
        Ok(())
    }

    fn render(&self, responses: &BTreeMap<i16, (i16, Vec<usize>)>) -> Result<String> {
        let mut out = format!(
            "//! The path to every address in each response.\n\n{BANNER}\n
            use super::Op::{{self, Array, Compact, CompactArray, CompactHost, Host, Node, Port, Short, Skip, Tags}};
            use super::{{Layout, Tag}};

            /// The field layout of each struct. The first is for responses without an address.
            pub(super) static PROGRAMS: &[&[Op]] = &["
        );
        let mut programs: Vec<_> = self.programs.iter().map(|(ops, index)| (*index, ops)).collect();
        programs.sort_unstable();
        for (_, ops) in programs {
            writeln!(out, "&[{}],", ops.join(", "))?;
        }
        writeln!(
            out,
            "];\n\n/// The tagged fields of a struct that have addresses.\npub(super) static TAGS: &[&[Tag]] = &["
        )?;
        let mut tags: Vec<_> = self.tags.iter().map(|(tags, index)| (*index, tags)).collect();
        tags.sort_unstable();
        for (_, tags) in tags {
            let tags = tags.iter().map(|(tag, program)| format!("Tag {{ tag: {tag}, program: {program} }}"));
            writeln!(out, "&[{}],", tags.collect::<Vec<_>>().join(", "))?;
        }
        writeln!(
            out,
            "];\n\n/// The programs of each response by version, indexed by API key.
            pub(super) static RESPONSES: &[Layout] = &["
        )?;
        for key in 0..=responses.keys().next_back().copied().unwrap_or_default() {
            let (first, programs) = responses.get(&key).cloned().unwrap_or_default();
            writeln!(out, "Layout {{ first_version: {first}, programs: &{programs:?} }},")?;
        }
        out.push_str("];\n");
        Ok(out)
    }
}

/// Whether a struct is an address: a host with its port.
fn is_address(fields: &[Field], version: i16) -> bool {
    let has = |name| fields.iter().any(|field| field.name == name && field.versions.contains(version));
    has("Host") && has("Port")
}

/// Returns whether a field is part of an address, or contains one at any depth.
fn contains_address(message: &Message, fields: &[Field], field: &Field, version: i16) -> Result<bool> {
    if !field.versions.contains(version) {
        return Ok(false);
    }
    match field.kind.struct_name() {
        Some(name) => has_address(message, structure(message, name)?, version),
        None => Ok(is_address(fields, version) && matches!(&*field.name, "Host" | "Port")),
    }
}

/// Whether a struct is an address, or has one in it.
fn has_address(message: &Message, fields: &[Field], version: i16) -> Result<bool> {
    for field in fields {
        if contains_address(message, fields, field, version)? {
            return Ok(true);
        }
    }
    Ok(false)
}
