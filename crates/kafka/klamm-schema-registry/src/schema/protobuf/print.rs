//! Prints a file in the layout in which Confluent's registry stores it.

use std::ops::RangeInclusive;

use super::file::{
    Enum, Extend, Field, FieldType, File, Label, MAX_FIELD_NUMBER, Message, ProtoOption, Reserved, Scalar,
    Service, ValueType,
};
use super::options::{self, float_literal, string_literal};

pub(super) fn print(file: &File) -> String {
    let mut printer = Printer { out: String::new(), depth: 0 };
    if let Some(syntax) = file.syntax {
        printer.line(&format!("syntax = \"{syntax}\";"));
    }
    if !file.package.is_empty() {
        printer.line(&format!("package {};", file.package));
    }
    printer.section(&file.imports, |printer, import| {
        let modifier = import.modifier.map(|modifier| format!("{modifier} ")).unwrap_or_default();
        printer.line(&format!("import {modifier}{};", string_literal(import.path.as_bytes())));
    });
    printer.section(&file.options, Printer::option);
    printer.types(&file.scope.messages, &file.scope.enums);
    printer.section(&file.scope.extends, Printer::extend);
    printer.section(&file.services, Printer::service);
    printer.out
}

struct Printer {
    out: String,
    depth: usize,
}

impl Printer {
    fn line(&mut self, text: &str) {
        for line in text.split('\n') {
            self.out.extend(std::iter::repeat_n("  ", self.depth));
            self.out.push_str(line);
            self.out.push('\n');
        }
    }

    /// Prints a blank line, unless a block has just started. It has the indentation of the block.
    fn separate(&mut self) {
        if !self.out.ends_with("{\n") {
            self.out.extend(std::iter::repeat_n("  ", self.depth.saturating_sub(1)));
            self.out.push('\n');
        }
    }

    fn section<T>(&mut self, items: &[T], print: impl Fn(&mut Self, &T)) {
        if !items.is_empty() {
            self.separate();
        }
        items.iter().for_each(|item| print(self, item));
    }

    fn block(&mut self, header: &str, body: impl FnOnce(&mut Self)) {
        self.line(&format!("{header} {{"));
        self.depth += 1;
        body(self);
        self.depth -= 1;
        if self.out.ends_with("{\n") {
            self.out.insert(self.out.len() - 1, '}');
        } else {
            self.line("}");
        }
    }

    fn option(&mut self, option: &ProtoOption) {
        self.line(&format!("option {};", assignment(option)));
    }

    fn types(&mut self, messages: &[Message], enums: &[Enum]) {
        if !messages.is_empty() || !enums.is_empty() {
            self.separate();
        }
        messages.iter().for_each(|message| self.message(&format!("message {}", message.name), message));
        enums.iter().for_each(|enumeration| self.enumeration(enumeration));
    }

    fn message(&mut self, header: &str, message: &Message) {
        self.block(header, |printer| {
            printer.reserved(&message.reserved, MAX_FIELD_NUMBER);
            printer.section(&message.options, Self::option);
            printer.section(&message.fields, Self::field);
            printer.section(&message.oneofs, |printer, oneof| {
                printer.block(&format!("oneof {}", oneof.name), |printer| {
                    printer.section(&oneof.options, Self::option);
                    printer.section(&oneof.fields, Self::field);
                });
            });
            printer.section(&message.extension_ranges, |printer, (numbers, options)| {
                let options = option_list(options.iter().map(assignment));
                printer.line(&format!("extensions {}{options};", range(numbers, MAX_FIELD_NUMBER)));
            });
            printer.types(&message.scope.messages, &message.scope.enums);
            printer.section(&message.scope.extends, Self::extend);
        });
    }

    fn reserved(&mut self, reserved: &Reserved, max: i32) {
        for ranges in &reserved.ranges {
            let ranges: Vec<_> = ranges.iter().map(|numbers| range(numbers, max)).collect();
            self.line(&format!("reserved {};", ranges.join(", ")));
        }
        for names in &reserved.names {
            let names: Vec<_> = names.iter().map(|name| string_literal(name.as_bytes())).collect();
            self.line(&format!("reserved {};", names.join(", ")));
        }
    }

    fn field(&mut self, field: &Field) {
        let Field { ty, name, number, .. } = field;
        let label = match field.label {
            None => "",
            Some(Label::Optional) => "optional ",
            Some(Label::Required) => "required ",
            Some(Label::Repeated) => "repeated ",
        };
        let default =
            field.default.as_ref().map(|default| format!("default = {}", default_literal(ty, default)));
        let json_name =
            field.json_name.as_ref().map(|name| format!("json_name = {}", string_literal(name.as_bytes())));
        let options = option_list(field.options.iter().map(assignment).chain(default).chain(json_name));
        match field.group() {
            Some(group) => self.message(&format!("{label}{ty} = {number}{options}"), group),
            None => self.line(&format!("{label}{ty} {name} = {number}{options};")),
        }
    }

    fn enumeration(&mut self, enumeration: &Enum) {
        self.block(&format!("enum {}", enumeration.name), |printer| {
            printer.reserved(&enumeration.reserved, i32::MAX);
            printer.section(&enumeration.options, Self::option);
            for constant in &enumeration.constants {
                let options = option_list(constant.options.iter().map(assignment));
                printer.line(&format!("{} = {}{options};", constant.name, constant.number));
            }
        });
    }

    fn extend(&mut self, extend: &Extend) {
        self.block(&format!("extend {}", extend.extendee.written), |printer| {
            printer.section(&extend.fields, Self::field)
        });
    }

    fn service(&mut self, service: &Service) {
        self.block(&format!("service {}", service.name), |printer| {
            printer.section(&service.options, Self::option);
            printer.section(&service.methods, |printer, method| {
                let [request, response] = method.types.each_ref().map(|(name, is_stream)| {
                    format!("{}{}", if *is_stream { "stream " } else { "" }, name.written)
                });
                let header = format!("rpc {} ({request}) returns ({response})", method.name);
                match method.options.is_empty() {
                    true => printer.line(&format!("{header};")),
                    false => printer.block(&header, |printer| printer.section(&method.options, Self::option)),
                }
            });
        });
    }
}

fn assignment(option: &ProtoOption) -> String {
    format!("{} = {}", options::name(option), options::value(option))
}

fn option_list(options: impl Iterator<Item = String>) -> String {
    match &options.collect::<Vec<_>>()[..] {
        [] => String::new(),
        [option] => format!(" [{option}]"),
        options => format!(" [\n  {}\n]", options.join(",\n  ")),
    }
}

fn range(numbers: &RangeInclusive<i32>, max: i32) -> String {
    match (*numbers.start(), *numbers.end()) {
        (start, end) if start == end => start.to_string(),
        (start, end) if end >= max => format!("{start} to max"),
        (start, end) => format!("{start} to {end}"),
    }
}

fn default_literal(ty: &FieldType, default: &str) -> String {
    match (ty, default.parse::<f64>()) {
        (FieldType::Value(ValueType::Scalar(Scalar::String)), _) => string_literal(default.as_bytes()),
        // The descriptor has bytes in escaped form.
        (FieldType::Value(ValueType::Scalar(Scalar::Bytes)), _) => format!("\"{default}\""),
        // Large numbers need an exponent, or they would be integers of more than 64 bits.
        (FieldType::Value(ValueType::Scalar(Scalar::Float | Scalar::Double)), Ok(value))
            if value.is_finite() && value.abs() >= 1e16 =>
        {
            float_literal(value)
        }
        _ => default.to_owned(),
    }
}
