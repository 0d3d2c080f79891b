//! Evaluates arithmetic expressions of decimal numbers. `None` is a value that is not known.

use super::syntax::{Word, name_length};
use super::{ITEM_COST, Shell, UNKNOWN};

/// This limits the recursion.
pub(super) const MAX_EXPRESSION_BYTES: usize = 1000;
/// The binary operators and their precedence. An operator comes before its prefixes.
const OPERATORS: [(&str, u8); 14] = [
    (",", 0),
    ("||", 2),
    ("&&", 3),
    ("==", 4),
    ("!=", 4),
    ("<=", 5),
    (">=", 5),
    ("<", 5),
    (">", 5),
    ("+", 6),
    ("-", 6),
    ("*", 7),
    ("/", 7),
    ("%", 7),
];
const ASSIGNMENT: u8 = 1;
const UNARY: u8 = 8;

/// An expression that is invalid or not supported.
struct Invalid;

type Evaluation = Result<Option<i64>, Invalid>;

/// Consumes the first of these strings that comes next.
fn eat(rest: &mut &str, strings: &[&'static str]) -> Option<&'static str> {
    *rest = rest.trim_start();
    let found = strings.iter().find(|string| rest.starts_with(**string))?;
    *rest = &rest[found.len()..];
    Some(found)
}

/// Parses a number. With a leading zero, it would be octal.
pub(super) fn decimal(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number: &i64| number.to_string() == text)
}

impl Shell<'_, '_> {
    pub(super) fn arithmetic(&mut self, word: &Word) -> Option<i64> {
        let text = self.text(word);
        self.evaluate(&text)
    }

    pub(super) fn evaluate(&mut self, text: &str) -> Option<i64> {
        let mut rest = text.trim();
        if rest.is_empty() {
            return Some(0);
        }
        let is_allowed = rest.len() <= MAX_EXPRESSION_BYTES && self.spend(ITEM_COST * rest.len());
        match if is_allowed { self.expression(&mut rest, 0, true) } else { Err(Invalid) } {
            Ok(value) if rest.is_empty() => return value.or_else(|| self.unknown_test(text)),
            _ => self.unsupported(text, "klamm cannot evaluate this arithmetic"),
        };
        None
    }

    /// Evaluates the operators from a precedence on. The right side of `&&` and `||` must not
    /// assign.
    fn expression(&mut self, rest: &mut &str, precedence: u8, may_assign: bool) -> Evaluation {
        let mut left = self.operand(rest, may_assign, precedence <= ASSIGNMENT)?;
        loop {
            *rest = rest.trim_start();
            let found = OPERATORS.iter().find(|(operator, _)| rest.starts_with(operator));
            let Some((operator, own)) = found.filter(|(_, own)| *own >= precedence) else { return Ok(left) };
            *rest = &rest[operator.len()..];
            let right = self.expression(rest, own + 1, may_assign && !matches!(*operator, "&&" | "||"))?;
            left = apply(operator, left, right)?;
        }
    }

    fn operand(&mut self, rest: &mut &str, may_assign: bool, is_start: bool) -> Evaluation {
        let prefix = eat(rest, &["++", "--", "+", "-", "!", "("]);
        match prefix {
            Some("(") => {
                let value = self.expression(rest, 0, may_assign)?;
                return eat(rest, &[")"]).map(|_| value).ok_or(Invalid);
            }
            Some("!") => return apply("==", Some(0), self.expression(rest, UNARY, may_assign)?),
            Some(sign @ ("+" | "-")) => {
                return apply(sign, Some(0), self.expression(rest, UNARY, may_assign)?);
            }
            _ => {}
        }
        let end = rest.find(|next: char| !next.is_ascii_alphanumeric() && !"_\0".contains(next));
        let token;
        (token, *rest) = rest.split_at(end.unwrap_or(rest.len()));
        if token.is_empty() || name_length(token) < token.len() {
            let is_valid = prefix.is_none() && (token.contains(UNKNOWN) || decimal(token).is_some());
            return if is_valid { Ok(decimal(token)) } else { Err(Invalid) };
        }
        let assigns = is_start && !rest.trim_start().starts_with("==");
        let operators: &[&str] =
            if assigns { &["++", "--", "+=", "-=", "*=", "/=", "%=", "="] } else { &["++", "--"] };
        let operator = prefix.or_else(|| eat(rest, operators));
        let old = if operator == Some("=") { None } else { self.load(token)? };
        let new = match operator {
            None => return Ok(old),
            Some(_) if !may_assign => return Err(Invalid),
            Some("=") => self.expression(rest, ASSIGNMENT, true)?,
            Some(step @ ("++" | "--")) => apply(&step[..1], old, Some(1))?,
            Some(operator) => apply(&operator[..1], old, self.expression(rest, ASSIGNMENT, true)?)?,
        };
        self.set(token, &new.map_or_else(|| UNKNOWN.to_owned(), |new| new.to_string()));
        Ok(if prefix.is_none() && matches!(operator, Some("++" | "--")) { old } else { new })
    }

    fn load(&mut self, name: &str) -> Evaluation {
        let Some(value) = self.get(name) else {
            self.check_unset(name);
            return Ok(Some(0));
        };
        match value.trim() {
            "" => Ok(Some(0)),
            value if value.contains(UNKNOWN) => Ok(None),
            value => decimal(value).map(Some).ok_or(Invalid),
        }
    }
}

fn apply(operator: &str, left: Option<i64>, right: Option<i64>) -> Evaluation {
    let Some((left, right)) = left.zip(right) else { return Ok(None) };
    let result = match operator {
        "," => Some(right),
        "+" => left.checked_add(right),
        "-" => left.checked_sub(right),
        "*" => left.checked_mul(right),
        "/" => left.checked_div(right),
        "%" => left.checked_rem(right),
        "&&" => Some((left != 0 && right != 0).into()),
        "||" => Some((left != 0 || right != 0).into()),
        _ => compare(operator, left, right).map(i64::from),
    };
    result.map(Some).ok_or(Invalid)
}

/// Applies a comparison of arithmetic or of `test`, if `operator` is one.
pub(super) fn compare(operator: &str, left: i64, right: i64) -> Option<bool> {
    Some(match operator {
        "==" | "-eq" => left == right,
        "!=" | "-ne" => left != right,
        "<" | "-lt" => left < right,
        "<=" | "-le" => left <= right,
        ">" | "-gt" => left > right,
        ">=" | "-ge" => left >= right,
        _ => return None,
    })
}
