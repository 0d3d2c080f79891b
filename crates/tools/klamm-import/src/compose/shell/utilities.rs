//! The common forms of the utilities for text and files. `None` is a form that is not supported, or
//! a result that is not known.

use klamm_sorted::SortedMap;

use super::arithmetic::decimal;
use super::frames::Status;
use super::io::Entry;
use super::patterns::posix_to_regex;
use super::programs::is_tool;
use super::words::known;
use super::{ITEM_COST, Shell, UNKNOWN};

/// The short options of a command, and the words after them.
pub(super) struct Options<'a> {
    values: SortedMap<char, &'a str>,
    pub(super) operands: Vec<&'a str>,
}

impl<'a> Options<'a> {
    /// Accepts the letters in `flags`, and those in `valued` with a value.
    pub(super) fn parse(mut words: &[&'a str], flags: &str, valued: &str) -> Option<Self> {
        let mut values = SortedMap::new();
        while let Some(mut letters) = words.first().and_then(|word| word.strip_prefix('-')).map(str::chars) {
            words = &words[1..];
            if letters.as_str() == "-" {
                return Some(Self { values, operands: words.to_vec() });
            }
            while let Some(letter) = letters.next() {
                if valued.contains(letter) {
                    let value =
                        if letters.as_str().is_empty() { words.split_off_first()? } else { letters.as_str() };
                    values.insert(letter, value).is_none().then_some(())?;
                    break;
                }
                flags.contains(letter).then(|| values.insert(letter, ""))?;
            }
        }
        words.iter().all(|word| !word.starts_with('-')).then(|| Self { values, operands: words.to_vec() })
    }

    pub(super) fn has(&self, letter: char) -> bool {
        self.values.contains_key(&letter)
    }

    pub(super) fn value(&self, letter: char) -> Option<&'a str> {
        self.values.get(&letter).copied()
    }
}

/// Replaces the backslash escapes of `echo -e`, `printf`, `tr` and `$'…'`.
pub(super) fn unescape(text: &str) -> String {
    let (mut result, mut characters) = (String::new(), text.chars());
    while let Some(character) = characters.next() {
        result.push(match (character == '\\').then(|| characters.next()).flatten() {
            Some('n') => '\n',
            Some('r') => '\r',
            Some('t') => '\t',
            Some('\\') | None => character,
            // The other escapes differ between these commands.
            Some(_) => return result + UNKNOWN,
        });
    }
    result
}

fn lines<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().fold(String::new(), |text, item| text + item.as_ref() + "\n")
}

impl Shell<'_, '_> {
    /// Runs a utility.
    pub(super) fn utility(&mut self, name: &str, arguments: &[&str]) -> Option<Status> {
        let is_known = !arguments.iter().any(|word| word.contains(UNKNOWN));
        let output = match (name, arguments) {
            ("true" | "false", _) => return Some(Some(name == "true").into()),
            ("test", _) => return Some(self.test(arguments)),
            ("echo", _) => self.echo(arguments),
            ("printf", [format, values @ ..]) if !format.starts_with('-') => {
                self.printf(&unescape(format), values)?
            }
            ("which", [tool]) if is_tool(tool) => return Some(self.look_up_tool(tool)),
            ("mkdir" | "rm", _) => {
                let options = Options::parse(arguments, "fpr", "")?;
                for path in &options.operands {
                    let (absolute, entry) = (self.absolute(path), self.find(path));
                    self.directories.extend((name == "mkdir").then_some(absolute));
                    if (name == "mkdir") == matches!(entry, Entry::Missing) {
                        self.forget_file(path);
                    }
                }
                return Some(if options.has('f') || options.has('p') {
                    Status::SUCCESS
                } else {
                    self.unknown_result(name)
                });
            }
            ("touch" | "tee", _) => {
                let options = Options::parse(arguments, "a", "")?;
                let text = if name == "tee" { self.read_input(false) } else { String::new() };
                for path in &options.operands {
                    let file = self.create(path, name == "touch" || options.has('a'))?;
                    self.write(file, &text);
                }
                text
            }
            _ if !is_known => return None,
            ("seq", _) => {
                let numbers: Vec<i64> = arguments.iter().map(|word| decimal(word)).collect::<Option<_>>()?;
                let numbers = match numbers[..] {
                    [last] => 1..=last,
                    [first, last] => first..=last,
                    _ => return None,
                };
                self.spend(numbers.size_hint().0.saturating_mul(ITEM_COST))
                    .then(|| lines(numbers.map(|number| number.to_string())))?
            }
            ("basename" | "dirname", [path, suffix @ ..])
                if suffix.len() <= usize::from(name == "basename") =>
            {
                (!path.is_empty() && !path.starts_with('-') && !path.ends_with('/') && !path.contains("//"))
                    .then_some(())?;
                let (directory, file) = path.rsplit_once('/').unwrap_or((".", path));
                let stem =
                    file.strip_suffix(&suffix.concat()).filter(|stem| !stem.is_empty()).unwrap_or(file);
                lines([if name == "basename" {
                    stem
                } else if directory.is_empty() {
                    "/"
                } else {
                    directory
                }])
            }
            ("grep", _) => return self.grep(&Options::parse(arguments, "EFciqsvwx", "e")?),
            _ => self.filter(name, arguments)?,
        };
        self.print(&output);
        Some(Status::SUCCESS)
    }

    fn echo(&mut self, arguments: &[&str]) -> String {
        let is_option = |word: &&&str| {
            word.len() > 1 && word.starts_with('-') && word[1..].chars().all(|flag| "neE".contains(flag))
        };
        let (options, words) = arguments.split_at(arguments.iter().take_while(is_option).count());
        let (options, text) = (options.concat(), words.join(" "));
        // The `echo` of dash has no `-e`, and always replaces escapes.
        if self.streams.output.is_some() && (options.contains('e') || text.contains('\\')) {
            self.assume_bash();
        }
        let text = if options.rfind('e') > options.rfind('E') { unescape(&text) } else { text };
        if options.contains('n') { text } else { text + "\n" }
    }

    fn printf(&mut self, format: &str, mut values: &[&str]) -> Option<String> {
        let mut text = String::new();
        while self.spend(ITEM_COST * format.len()) {
            let (count, mut rest) = (values.len(), format);
            while let Some((before, after)) = rest.split_once('%') {
                let conversion;
                (conversion, rest) = after.split_at_checked(1)?;
                text += before;
                text += match conversion {
                    "%" => "%",
                    "s" => values.split_off_first().unwrap_or(&""),
                    "d" => values.split_off_first().filter(|value| decimal(value).is_some())?,
                    _ => return None,
                };
            }
            text += rest;
            if values.is_empty() || values.len() == count {
                return Some(text);
            }
        }
        None
    }

    /// Returns the contents of at most one file, or else standard input.
    fn filter_input(&mut self, paths: &[&str]) -> Option<String> {
        let text = match paths {
            [] => self.read_input(false),
            [path] => self.read_file(path),
            _ => return None,
        };
        known(text).filter(|text| self.spend(text.len() + ITEM_COST * text.matches('\n').count()))
    }

    /// Runs a utility that turns text into text.
    fn filter(&mut self, name: &str, arguments: &[&str]) -> Option<String> {
        Some(match (name, arguments) {
            ("cat", []) => self.read_input(false),
            ("cat", paths) => {
                let are_files = paths
                    .iter()
                    .all(|path| *path == "/dev/null" || matches!(self.find(path), Entry::File(_)));
                are_files.then(|| paths.iter().map(|path| self.read_file(path)).collect()).and_then(known)?
            }
            ("xargs", []) => {
                let input =
                    self.filter_input(&[]).filter(|input| !input.contains(['"', '\'', '\\', '\r']))?;
                Some(lines([Vec::from_iter(input.split_ascii_whitespace()).join(" ")]))
                    .filter(|line| !line.starts_with('-'))?
            }
            ("wc", ["-l"]) => lines([self.filter_input(&[])?.matches('\n').count().to_string()]),
            ("tr", ["-d", set]) => {
                let set = characters(set)?;
                self.filter_input(&[])?.replace(&set[..], "")
            }
            ("tr", [from, to]) if !from.starts_with('-') || from.len() == 1 => {
                let (from, to) = (characters(from)?, characters(to)?);
                let translate = |character| {
                    from.iter()
                        .rposition(|own| *own == character)
                        .map_or(character, |at| to[at.min(to.len() - 1)])
                };
                self.filter_input(&[])?.chars().map(translate).collect()
            }
            ("cut", _) => {
                let options = Options::parse(arguments, "", "df")?;
                let (delimiter, field) = (
                    options.value('d').filter(|delimiter| delimiter.len() == 1 && *delimiter != "\n")?,
                    options.value('f')?,
                );
                let index = field.parse::<usize>().ok()?.checked_sub(1)?;
                let cut = |line: &str| {
                    if line.contains(delimiter) {
                        line.split(delimiter).nth(index).unwrap_or("")
                    } else {
                        line
                    }
                    .to_owned()
                };
                lines(self.filter_input(&options.operands)?.split_terminator('\n').map(cut))
            }
            _ => return None,
        })
    }

    fn grep(&mut self, options: &Options<'_>) -> Option<Status> {
        let mut paths = &options.operands[..];
        let pattern = options
            .value('e')
            .or_else(|| paths.split_off_first().copied())
            .filter(|pattern| !pattern.contains('\n'))?;
        let pattern = if options.has('F') {
            regex::escape(pattern)
        } else {
            posix_to_regex(pattern, options.has('E'))?
        };
        let (start, end) = match (options.has('x'), options.has('w')) {
            (true, _) => ("^", "$"),
            (_, true) => ("(?:^|[[:^word:]])", "(?:[[:^word:]]|$)"),
            _ => ("", ""),
        };
        let regex =
            self.regex(&format!("{start}(?{}:{pattern}){end}", if options.has('i') { "i" } else { "" }))?;
        let (input, mut selected) = (self.filter_input(paths)?, Vec::new());
        for line in input.split_terminator('\n') {
            if self.search(&regex, line)?.is_some() != options.has('v') {
                selected.push(line);
            }
        }
        if !options.has('q') {
            self.print(&if options.has('c') {
                lines([selected.len().to_string()])
            } else {
                lines(&selected)
            });
        }
        Some(Some(!selected.is_empty()).into())
    }
}

/// Returns the characters in a set of `tr`, of which there is at least one.
fn characters(set: &str) -> Option<Vec<char>> {
    let set = match set {
        "[:space:]" => "\t\n\x0b\x0c\r ".to_owned(),
        "[:upper:]" | "A-Z" => ('A'..='Z').collect(),
        "[:lower:]" | "a-z" => ('a'..='z').collect(),
        _ if set.len() > 1 && set.contains(['-', '[']) || set.len() > 16 || !set.is_ascii() => return None,
        _ => known(unescape(set))?,
    };
    (!set.is_empty()).then(|| set.chars().collect())
}
