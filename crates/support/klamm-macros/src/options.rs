//! Parses the attribute's options.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::parse::{Parse, ParseStream};
use syn::punctuated::Punctuated;
use syn::{Error, Expr, ExprCall, ExprLit, Ident, Lit, Result, Token, parenthesized, token};

/// The syntax of an option.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// `name`
    Flag,
    /// `name = value`
    Value,
    /// `name(first, second)`, with this many arguments. Only this form can be repeated.
    Call(usize),
}

struct Definition {
    name: &'static str,
    form: Form,
    example: &'static str,
}

const fn define(name: &'static str, form: Form, example: &'static str) -> Definition {
    Definition { name, form, example }
}

/// All options. Those that [`Options::apply`] does not name are methods of the `Builder`.
const DEFINITIONS: [Definition; 16] = [
    define("topic", Form::Call(3), r#"topic("orders", 6, 3)"#),
    define("config", Form::Call(2), r#"config("min.insync.replicas", "2")"#),
    define("brokers", Form::Value, "brokers = 3"),
    define("controllers", Form::Value, "controllers = 3"),
    define("kafka_version", Form::Value, r#"kafka_version = "3.9""#),
    define("seed", Form::Value, "seed = 42"),
    define("faults_must_fire", Form::Flag, "faults_must_fire"),
    define("faults_may_not_fire", Form::Flag, "faults_may_not_fire"),
    define("fast", Form::Flag, "fast"),
    define("combined", Form::Flag, "combined"),
    define("schema_registry", Form::Flag, "schema_registry"),
    define("builder", Form::Value, "builder = Cluster::builder().brokers(5)"),
    define("timeout", Form::Value, r#"timeout = "90s""#),
    define("virtual_time", Form::Flag, "virtual_time"),
    define("flavor", Form::Value, r#"flavor = "multi_thread""#),
    define("worker_threads", Form::Value, "worker_threads = 4"),
];

/// One option that has a valid name and form.
struct Setting {
    name: Ident,
    form: Form,
    arguments: Vec<Expr>,
    /// The further arguments of `topic`.
    topic_configs: Vec<Expr>,
}

impl Parse for Setting {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let name: Ident = input.parse()?;
        let Some(definition) = DEFINITIONS.iter().find(|definition| name == definition.name) else {
            let names: Vec<_> = DEFINITIONS.iter().map(|definition| definition.name).collect();
            let message = format!(
                "unknown option `{name}`; the options are {}; for any other setting of the cluster, pass a \
                 `Builder` with `builder = ...`",
                names.join(", ")
            );
            return Err(Error::new(name.span(), message));
        };
        let (mut arguments, mut topic_configs) = (Vec::new(), Vec::new());
        let form = if input.peek(Token![=]) {
            input.parse::<Token![=]>()?;
            arguments.push(input.parse()?);
            Form::Value
        } else if input.peek(token::Paren) {
            let list;
            parenthesized!(list in input);
            arguments.extend(Punctuated::<Expr, Token![,]>::parse_terminated(&list)?);
            if name == "topic" && arguments.len() > 3 {
                topic_configs = arguments.split_off(3);
            }
            Form::Call(arguments.len())
        } else {
            Form::Flag
        };
        if form != definition.form {
            let message =
                format!("invalid form of the option `{name}`; write it as in `{}`", definition.example);
            return Err(Error::new(name.span(), message));
        }
        Ok(Self { name, form, arguments, topic_configs })
    }
}

/// The attribute's options.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) builder: Option<Expr>,
    /// The calls of the `Builder`'s methods.
    pub(crate) builder_calls: TokenStream,
    /// The calls of the `TestRunner`'s methods.
    pub(crate) runner_calls: TokenStream,
    /// The place of an option that needs an async test.
    pub(crate) runtime_option: Option<Span>,
    pub(crate) is_in_virtual_time: bool,
    is_multi_thread: bool,
    worker_threads: Option<Expr>,
}

impl Parse for Options {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let mut options = Self::default();
        let mut seen = Vec::new();
        for setting in Punctuated::<Setting, Token![,]>::parse_terminated(input)? {
            let name = &setting.name;
            if seen.contains(name) && !matches!(setting.form, Form::Call(_)) {
                return Err(Error::new(name.span(), format!("the option `{name}` is set twice; remove one")));
            }
            seen.push(name.clone());
            options.apply(setting)?;
        }
        match (&options.worker_threads, options.is_multi_thread) {
            (Some(count), true) => {
                options.runner_calls.extend(quote!(.multi_thread(::core::option::Option::Some(#count))))
            }
            (None, true) => options.runner_calls.extend(quote!(.multi_thread(::core::option::Option::None))),
            (Some(count), false) => {
                return Err(Error::new_spanned(count, r#"`worker_threads` needs `flavor = "multi_thread"`"#));
            }
            (None, false) => {}
        }
        Ok(options)
    }
}

impl Options {
    fn apply(&mut self, Setting { name, mut arguments, topic_configs, .. }: Setting) -> Result<()> {
        match name.to_string().as_str() {
            "builder" => self.builder = arguments.pop(),
            "worker_threads" => self.worker_threads = arguments.pop(),
            "flavor" => {
                self.runtime_option = Some(name.span());
                self.is_multi_thread = match string(&arguments[0]).as_deref() {
                    Some("multi_thread") => true,
                    Some("current_thread") => false,
                    _ => {
                        let message = r#"invalid flavor; use "current_thread" or "multi_thread""#;
                        return Err(Error::new_spanned(&arguments[0], message));
                    }
                };
            }
            "timeout" => {
                let Some(millis) = string(&arguments[0]).as_deref().and_then(parse_millis) else {
                    let message = r#"invalid timeout; write a string with a positive whole number and ms, s, m or h, as in "90s""#;
                    return Err(Error::new_spanned(&arguments[0], message));
                };
                self.runner_calls.extend(quote!(.timeout_millis(#millis)));
            }
            "virtual_time" if cfg!(feature = "virtual-time") => {
                self.is_in_virtual_time = true;
                self.runner_calls.extend(quote!(.#name()));
            }
            "virtual_time" => {
                let message = "the option `virtual_time` needs the `virtual-time` feature of klamm; add it in Cargo.toml";
                return Err(Error::new(name.span(), message));
            }
            _ => self.builder_calls.extend(quote!(.#name(#(#arguments),*))),
        }
        for config in &topic_configs {
            self.builder_calls.extend(topic_config_call(config)?);
        }
        Ok(())
    }
}

/// Translates `config(key, value)` within `topic` to a call of the `Builder`.
fn topic_config_call(config: &Expr) -> Result<TokenStream> {
    if let Expr::Call(ExprCall { func, args, .. }) = config
        && matches!(&**func, Expr::Path(function) if function.path.is_ident("config"))
        && args.len() == 2
    {
        return Ok(quote!(.__last_topic_config(#args)));
    }
    let message = r#"invalid topic config; write it as in `config("cleanup.policy", "compact")`"#;
    Err(Error::new_spanned(config, message))
}

/// Returns the value of a string literal.
fn string(value: &Expr) -> Option<String> {
    match value {
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        // `macro_rules!` wraps the expressions that it passes on.
        Expr::Group(group) => string(&group.expr),
        _ => None,
    }
}

/// Converts a duration such as `90s` to milliseconds.
fn parse_millis(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|character: char| !character.is_ascii_digit())?);
    let factor = match unit.trim_start() {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(factor).filter(|millis| *millis > 0)
}
