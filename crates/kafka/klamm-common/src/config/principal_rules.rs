//! Maps a client certificate's distinguished name to a principal name:
//! `ssl.principal.mapping.rules` (`SslPrincipalMapper`).

use regex::{Captures, Regex};

use super::{ConfigError, java_regex};

/// Matches one rule: `DEFAULT`, or `RULE:PATTERN/REPLACEMENT/` with an optional `L` or `U` suffix.
/// Anything else matches the last alternative, which captures nothing.
const RULE: &str = r"(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?).*?|.*?";

/// Rules that map a certificate's distinguished name to a principal name. The first matching rule
/// applies.
#[derive(Debug, Clone)]
pub struct PrincipalRules {
    rules: Vec<Rule>,
    /// The original configuration value.
    text: String,
}

#[derive(Debug, Clone)]
enum Rule {
    /// Uses the distinguished name unchanged.
    Default,
    /// A pattern that must match the whole name, and its replacement.
    Replace { whole: Regex, pattern: Regex, replacement: String, case: CaseConversion },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CaseConversion {
    Unchanged,
    Lower,
    Upper,
}

impl PrincipalRules {
    /// The configuration key.
    pub const KEY: &str = "ssl.principal.mapping.rules";

    /// Parses the value of `ssl.principal.mapping.rules`.
    ///
    /// # Errors
    ///
    /// Returns an error if it contains an invalid rule.
    pub fn read(text: &str) -> Result<Self, ConfigError> {
        let invalid = |reason: String| ConfigError::Rule(format!("{}={text}: {reason}", Self::KEY));
        let splitter =
            Regex::new(&format!(r"\s*({RULE})\s*(?:,\s*|$)")).expect("the built-in pattern is valid");
        let parser = Regex::new(&format!("^(?:{RULE})")).expect("the built-in pattern is valid");
        let mut rules = Vec::new();
        for part in splitter.captures_iter(text.trim()) {
            let part = part.get(1).map_or("", |part| part.as_str());
            let Some(found) = parser.captures(part) else { continue };
            let rest = &part[found[0].len()..];
            if !rest.is_empty() {
                return Err(invalid(format!("Invalid rule: `{part}`, unmatched substring: `{rest}`")));
            }
            if found.get(1).is_some() {
                rules.push(Rule::Default);
            } else if let Some(pattern) = found.get(2) {
                let pattern = pattern.as_str();
                let unusable = |reason: String| {
                    invalid(format!("cannot use the regular expression {pattern}: {reason}"))
                };
                let pattern = &java_regex::translate(pattern).map_err(unusable)?;
                let compile = |text: &str| Regex::new(text).map_err(|error| unusable(error.to_string()));
                rules.push(Rule::Replace {
                    whole: compile(&format!("^(?:{pattern})$"))?,
                    pattern: compile(pattern)?,
                    replacement: found[3].to_owned(),
                    case: match &found[4] {
                        "L" => CaseConversion::Lower,
                        "U" => CaseConversion::Upper,
                        _ => CaseConversion::Unchanged,
                    },
                });
            }
        }
        Ok(Self { rules, text: text.to_owned() })
    }

    /// Returns the principal name for a distinguished name.
    ///
    /// # Errors
    ///
    /// Returns an error if no rule matches, or if the replacement refers to a group that the
    /// pattern does not have.
    pub fn apply(&self, distinguished_name: &str) -> Result<String, String> {
        for rule in &self.rules {
            let (whole, pattern, replacement, case) = match rule {
                Rule::Default => return Ok(distinguished_name.to_owned()),
                Rule::Replace { whole, pattern, replacement, case } => (whole, pattern, replacement, case),
            };
            if whole.is_match(distinguished_name) {
                let name = replace_all(pattern, distinguished_name, &escaped(replacement, pattern))?;
                return Ok(match case {
                    CaseConversion::Unchanged => name,
                    CaseConversion::Lower => name.to_lowercase(),
                    CaseConversion::Upper => name.to_uppercase(),
                });
            }
        }
        Err(format!("No rules apply to {distinguished_name}, rules {}", self.text))
    }
}

/// Escapes references to groups that the pattern does not have, unless it has no groups at all.
/// Like Kafka, this uses the references' positions in the original replacement.
fn escaped(replacement: &str, pattern: &Regex) -> String {
    let groups = pattern.captures_len() - 1;
    let mut escaped = replacement.to_owned();
    if groups == 0 {
        return escaped;
    }
    let reference = Regex::new(r"\$([0-9]+)").expect("the built-in pattern is valid");
    for found in reference.captures_iter(replacement) {
        let mut group: usize = found[1].parse().unwrap_or(usize::MAX);
        while group > groups && group >= 10 {
            group /= 10;
        }
        let at = found.get(0).map_or(0, |found| found.start());
        if !found[1].starts_with('0') && group > groups && escaped.is_char_boundary(at) {
            escaped.insert(at, '\\');
        }
    }
    escaped
}

/// Replaces all matches like Java's `String.replaceAll`, which also replaces an empty match
/// directly after another match.
fn replace_all(pattern: &Regex, text: &str, replacement: &str) -> Result<String, String> {
    let (mut result, mut copied, mut next) = (String::new(), 0, 0);
    while let Some(found) = pattern.captures_at(text, next) {
        let whole = found.get_match();
        result.push_str(&text[copied..whole.start()]);
        append_replacement(&mut result, replacement, pattern, &found)?;
        copied = whole.end();
        next = copied;
        if whole.is_empty() {
            let Some(letter) = text[next..].chars().next() else { break };
            next += letter.len_utf8();
        }
    }
    result.push_str(&text[copied..]);
    Ok(result)
}

/// Appends a replacement, expanding group references (`$1`, `${name}`) and `\` escapes.
fn append_replacement(
    result: &mut String,
    replacement: &str,
    pattern: &Regex,
    found: &Captures<'_>,
) -> Result<(), String> {
    let mut letters = replacement.chars().peekable();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => result.push(letters.next().ok_or("character to be escaped is missing")?),
            '$' if letters.next_if_eq(&'{').is_some() => {
                let name: String =
                    std::iter::from_fn(|| letters.next_if(char::is_ascii_alphanumeric)).collect();
                letters.next_if_eq(&'}').ok_or("named capturing group is missing trailing '}'")?;
                if !pattern.capture_names().any(|known| known == Some(&name)) {
                    return Err(format!("No group with name {{{name}}}"));
                }
                result.push_str(found.name(&name).map_or("", |group| group.as_str()));
            }
            '$' => {
                let digit = |letter: Option<&char>| letter.and_then(|letter| letter.to_digit(10));
                let first = digit(letters.peek()).ok_or("Illegal group reference")?;
                letters.next();
                let mut group = first as usize;
                if group >= found.len() {
                    return Err(format!("No group {group}"));
                }
                while let Some(more) = digit(letters.peek()).map(|more| group * 10 + more as usize)
                    && more < found.len()
                {
                    group = more;
                    letters.next();
                }
                result.push_str(found.get(group).map_or("", |group| group.as_str()));
            }
            _ => result.push(letter),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(rules: &str, distinguished_name: &str) -> Result<String, String> {
        PrincipalRules::read(rules).map_err(|error| error.to_string())?.apply(distinguished_name)
    }

    /// The cases of `SslPrincipalMapperTest`, and some edge cases of Java's `replaceAll`.
    #[test]
    fn first_matching_rule_determines_principal() {
        let rules = "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),\
                     C=(.*?)$/$1@$2/L , RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U, DEFAULT";
        for (rules, from, to) in [
            (rules, "CN=Duke,OU=ServiceUsers,O=Org,C=US", "duke"),
            (rules, "CN=duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US", "duke@sme"),
            (rules, "cn=duke,OU=JavaSoft,O=Sun", "DUKE"),
            (rules, "OU=JavaSoft,O=Sun", "OU=JavaSoft,O=Sun"),
            ("DEFAULT", "CN=Duke", "CN=Duke"),
            (r"RULE:^CN=([^,\/]*).*$/a\/$1/", "CN=x,O=y", "a/x"),
            ("RULE:^CN=(.*)$/$1@$2/", "CN=x", "x@$2"),
            ("RULE:^CN=(.*)$/$12/", "CN=x", "x2"),
            ("RULE:.*/x/", "CN=a", "xx"),
            ("RULE:CN=(ä*)/$0/U", "CN=ä", "CN=Ä"),
            ("RULE:^CN=(?<user>[^,]+)(?:,OU=(?<unit>.+))?$/${user}@${unit}/L", "CN=Al,OU=X", "al@x"),
            ("RULE:^CN=(?<user>[^,]+)(?:,OU=(?<unit>.+))?$/${user}@${unit}/", "CN=Al", "Al@"),
            (r"RULE:^CN=([\w.]+)$/$1/,DEFAULT", "CN=a.b", "a.b"),
            (r"RULE:^CN=([\w.]+)$/$1/,DEFAULT", "CN=zoë", "CN=zoë"),
            (r"RULE:^CN=(\p{Lower}+)$/$1/,DEFAULT", "CN=zoë", "CN=zoë"),
            (r"RULE:^CN=(\p{L}+)$/$1/,DEFAULT", "CN=zoë", "zoë"),
            (r"RULE:^CN=\<(\Qa.b\E)\s\d\>$/$1/", "CN=<a.b 1>", "a.b"),
            ("RULE:^CN=([[:alpha:]]+)$/$1/,DEFAULT", "CN=bob", "CN=bob"),
        ] {
            assert_eq!(name(rules, from).as_deref(), Ok(to), "{rules} applied to {from}");
        }
    }

    #[test]
    fn invalid_rules_are_rejected() {
        for rules in ["default", "DEFAUL", "RULE:CN=(.*?),OU=ServiceUsers.*/$1", "RULE:a/b/X", "RULE:a/b/,x"]
        {
            let error = name(rules, "CN=a").unwrap_err();
            assert!(
                error.starts_with("ssl.principal.mapping.rules=") && error.contains("Invalid rule"),
                "{error}"
            );
        }
        for (pattern, reason) in [
            ("(", "cannot use the regular expression (: unclosed group"),
            ("^CN=(?!admin)(.*)$", "does not support look-ahead or look-behind"),
            (".*(?<=CN=)(.*)", "does not support look-ahead or look-behind"),
            ("^CN=(.*+)a$", "does not support a possessive quantifier"),
            (r"^CN=(.*),OU=\1$", "does not support a backreference"),
            (r"(?U)^CN=(\w*)$", "does not support the flag U"),
        ] {
            let error = PrincipalRules::read(&format!("RULE:{pattern}/$1/")).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        }
        assert_eq!(name("RULE:CN=(?<a>.)/${b}/", "CN=a"), Err("No group with name {b}".to_owned()));
        let error = name("RULE:^OU=.*$/b/", "CN=a").unwrap_err();
        assert_eq!(error, "No rules apply to CN=a, rules RULE:^OU=.*$/b/");
        assert_eq!(name("RULE:CN=a/$1/", "CN=a"), Err("No group 1".to_owned()));
    }
}
