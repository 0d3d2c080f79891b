//! Evaluates `test` and the comparisons in `[[ … ]]`. `None` is a result that is not known.

use super::arithmetic::compare;
use super::frames::Status;
use super::io::Entry;
use super::patterns::posix_to_regex;
use super::programs::is_tool;
use super::syntax::Word;
use super::variables::Value;
use super::words::is_empty;
use super::{Shell, UNKNOWN};

const COMPARISONS: [&str; 6] = ["-eq", "-ne", "-lt", "-le", "-gt", "-ge"];

impl Shell<'_, '_> {
    /// Runs `test`, whose number of arguments decides their meaning.
    pub(super) fn test(&mut self, arguments: &[&str]) -> Status {
        let result = match *arguments {
            [] => Some(false),
            [text] => is_empty(text).map(|is_empty| !is_empty),
            [left, operator @ ("=" | "==" | "!="), right] => (!left.contains(UNKNOWN)
                && !right.contains(UNKNOWN))
            .then_some((left == right) == (operator != "!=")),
            [left, operator, right]
                if COMPARISONS.contains(&operator) && !arguments.concat().contains(UNKNOWN) =>
            {
                match left
                    .trim_matches([' ', '\t'])
                    .parse()
                    .ok()
                    .zip(right.trim_matches([' ', '\t']).parse().ok())
                {
                    Some((left, right)) => compare(operator, left, right),
                    None => return self.invalid_test(),
                }
            }
            // The left operand was an empty variable without quotes.
            [operator, _] if COMPARISONS.contains(&operator) || matches!(operator, "=" | "==" | "!=") => {
                return self.invalid_test();
            }
            ["!", ref rest @ ..] if rest.len() <= 3 && !rest.contains(&"-a") && !rest.contains(&"-o") => {
                match self.test(rest) {
                    Status::Code(code @ (0 | 1)) => Some(code == 1),
                    other => return other,
                }
            }
            [operator, operand] => self.unary(operator, operand),
            _ => self.joined_tests(arguments),
        };
        result.or_else(|| self.unknown_test(&format!("test {}", arguments.join(" ")))).into()
    }

    fn invalid_test(&mut self) -> Status {
        self.print_error();
        Status::Code(2)
    }

    /// Evaluates tests with operators that `-o`, or else `-a`, joins.
    fn joined_tests(&mut self, arguments: &[&str]) -> Option<bool> {
        let link = ["-o", "-a"].into_iter().find(|link| arguments.contains(link))?;
        let mut results = Vec::new();
        for test in arguments.split(|word| *word == link) {
            let status = if test.len() > 1 { self.test(test) } else { Status::Unknown };
            results.push(status.is_success().filter(|_| status != Status::Code(2))?);
        }
        Some(if link == "-o" { results.contains(&true) } else { !results.contains(&false) })
    }

    pub(super) fn extended_test(&mut self, operator: &str, operands: &[Word]) -> Status {
        let left = self.text(&operands[0]);
        let result = match (operator, operands.get(1)) {
            (_, None) => self.unary(operator, &left),
            ("=" | "==" | "!=", Some(right)) => {
                self.matches(&left, right).map(|matches| matches == (operator != "!="))
            }
            ("=~", Some(right)) => self.match_regex(&left, right),
            (_, Some(right)) if COMPARISONS.contains(&operator) => {
                let operands = self.evaluate(&left).zip(self.arithmetic(right));
                operands.and_then(|(left, right)| compare(operator, left, right))
            }
            _ => return self.unsupported(operator, "klamm does not support this test"),
        };
        result.or_else(|| self.unknown_test(&format!("[[ {left} {operator} … ]]"))).into()
    }

    fn match_regex(&mut self, text: &str, pattern: &Word) -> Option<bool> {
        let pattern = self.pattern(pattern);
        self.store("BASH_REMATCH", Value::unknown());
        let regex = self.regex(&posix_to_regex(&pattern, true).filter(|regex| !regex.is_empty())?)?;
        Some(self.search(&regex, text)?.is_some())
    }

    fn unary(&mut self, operator: &str, operand: &str) -> Option<bool> {
        match operator {
            "-z" => return is_empty(operand),
            "-n" => return is_empty(operand).map(|is_empty| !is_empty),
            "-e" | "-f" | "-d" | "-r" | "-s" | "-x" => {}
            _ => return None,
        }
        match (operator, self.find(operand)) {
            (_, Entry::Missing) | ("-d", Entry::File(_)) | ("-f", Entry::Directory(_)) => Some(false),
            ("-e" | "-f" | "-r", Entry::File(_)) | ("-e" | "-d" | "-r", Entry::Directory(_)) => Some(true),
            ("-s", Entry::File(_)) => is_empty(&self.read_file(operand)).map(|is_empty| !is_empty),
            // klamm runs the tools from any directory.
            ("-e" | "-f" | "-x", Entry::Unknown) if is_tool(operand) => {
                Some(self.script.may_have_tool(operand))
            }
            _ => None,
        }
    }
}
