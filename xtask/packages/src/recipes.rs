//! Generates the recipes: the methods of a cluster that each inject a common failure.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::recipes::KEYWORDS;
use klamm_scenario::syntax::grammar::{Keyword, Kind, Prop};

use super::shared::Section;
use super::{go, java, python, typescript};

pub(super) fn sections() -> [Section; 4] {
    let all = |method: fn(&Recipe) -> String| {
        KEYWORDS.iter().map(|keyword| method(&Recipe::new(keyword))).collect()
    };
    [
        ("packages/go/recipes.go", all(go_method)),
        ("packages/java/src/main/java/klamm/Recipes.java", all(java_methods)),
        ("packages/javascript/src/recipes.ts", all(typescript_method)),
        ("packages/python/src/klamm/_recipes.py", all(python_method)),
    ]
}

/// The signature of a recipe's method.
struct Recipe {
    keyword: &'static Keyword,
    /// The parameters for the keyword's arguments. A partition has two.
    subject: Vec<(&'static str, Kind)>,
    /// The property that is specific to this recipe.
    option: Option<&'static Prop>,
    returns_fault: bool,
}

impl Recipe {
    fn new(keyword: &'static Keyword) -> Self {
        let mut subject = Vec::new();
        for arg in keyword.args {
            match arg.kind {
                Kind::Partition => subject.extend([("topic", Kind::Name), ("partition", Kind::Int)]),
                kind => subject.push((arg.name, kind)),
            }
        }
        let option =
            keyword.props.iter().find(|prop| !["client", "nth", "as", "may-not-fire"].contains(&prop.name));
        Self { keyword, subject, option, returns_fault: keyword.props.iter().any(|prop| prop.name == "as") }
    }

    /// Returns the option if the languages without default arguments always take it.
    fn count(&self) -> Option<&'static Prop> {
        self.option.filter(|prop| prop.kind == Kind::Count)
    }

    fn parameters(&self, option: Option<&Prop>, declare: impl Fn(&str, Kind) -> String) -> Vec<String> {
        let all = self.subject.iter().copied().chain(option.map(|prop| (prop.name, prop.kind)));
        all.map(|(name, kind)| declare(name, kind)).collect()
    }

    /// Returns the expressions for the keyword's arguments.
    fn arguments(&self, partition: &str, other: impl Fn(&str) -> String) -> Vec<String> {
        let args = self.keyword.args.iter();
        args.map(|arg| if arg.kind == Kind::Partition { partition.to_owned() } else { other(arg.name) })
            .collect()
    }

    fn doc(&self) -> String {
        let option = self.option.map(|prop| format!(" The step's `{}` is {}.", prop.name, prop.doc));
        format!("{}{}", self.keyword.doc, option.unwrap_or_default())
    }
}

fn python_method(recipe: &Recipe) -> String {
    let declare = |name: &str, kind| format!(", {}: {}", python::name(name), python::kind(kind));
    let mut parameters = recipe.parameters(recipe.option, declare).concat();
    let mut arguments = vec![format!("{:?}", recipe.keyword.name)];
    arguments.extend(recipe.arguments("f\"{topic}-{partition}\"", python::name));
    if let Some(Prop { name, .. }) = recipe.option {
        parameters += " | None = None";
        arguments.push(format!("{name}={name}"));
    }
    let call = format!("self._recipe({})", arguments.join(", "));
    let (result, body) =
        if recipe.returns_fault { ("Fault", format!("return {call}[0]")) } else { ("None", call) };
    let (name, doc) = (python::name(recipe.keyword.name), python::docstring(&recipe.doc()));
    format!("\n    def {name}(self{parameters}) -> {result}:\n{doc}\n        {body}\n")
}

fn typescript_method(recipe: &Recipe) -> String {
    let mut parameters = recipe
        .parameters(None, |name, kind| format!("{}: {}", typescript::name(name), typescript::kind(kind)));
    let mut arguments = vec![format!("{:?}", recipe.keyword.name)];
    arguments.extend(recipe.arguments("`${topic}-${partition}`", typescript::name));
    if let Some(Prop { name, kind, .. }) = recipe.option {
        parameters.push(format!("{name}?: {}", typescript::kind(*kind)));
        arguments.push(format!("{{ {name} }}"));
    }
    let (modifier, result, verb) =
        if recipe.returns_fault { ("", "Fault", "return") } else { ("async ", "void", "await") };
    format!(
        "\n{}\n  {modifier}{}({}): Promise<{result}> {{\n    {verb} this.#inject({});\n  }}\n",
        typescript::comment(&[recipe.doc()], "  "),
        typescript::name(recipe.keyword.name),
        parameters.join(", "),
        arguments.join(", "),
    )
}

fn go_method(recipe: &Recipe) -> String {
    let (name, doc) = (go::pascal(recipe.keyword.name), go::prose(&recipe.doc()));
    let parameters = recipe
        .parameters(recipe.count(), |name, kind| format!("{} {}", go::camel(name), go::typed(kind).0))
        .join(", ");
    let argument = recipe.arguments("fmt.Sprintf(\"%s-%d\", topic, partition)", go::camel).join(", ");
    let setter = recipe.count().map(|prop| format!(".{}({})", go::pascal(prop.name), prop.name));
    let call = format!("c.Inject(steps.{name}({argument}){})", setter.unwrap_or_default());
    let (result, body) =
        if recipe.returns_fault { (" *Fault", format!("return {call}[0]")) } else { ("", call) };
    let mut out = "\n".to_owned();
    go::comment(&format!("{name} {}{}", doc[..1].to_lowercase(), &doc[1..]), &mut out);
    out + &format!("func (c *Cluster) {name}({parameters}){result} {{\n\tc.api.Helper()\n\t{body}\n}}\n")
}

/// Returns one overload without the option, unless it is a count, and one with it.
fn java_methods(recipe: &Recipe) -> String {
    let (name, mut out) = (java::camel(recipe.keyword.name), String::new());
    let argument = recipe.arguments("topic + \"-\" + partition", java::camel).join(", ");
    let mut overloads = Vec::new();
    if recipe.count().is_none() {
        overloads.push(None);
    }
    if recipe.option.is_some() {
        overloads.push(recipe.option);
    }
    for option in overloads {
        let parameters = recipe.parameters(option, |name, kind| {
            // A partition index is an `int`, as in Kafka's clients.
            let of = if name == "partition" { "int" } else { java::types(kind)[0].0 };
            format!("{of} {}", java::camel(name))
        });
        let mut tags = recipe.parameters(option, |name, _| {
            format!("@param {} the {}", java::camel(name), name.replace('-', " "))
        });
        tags.extend(recipe.returns_fault.then(|| "@return the fault".to_owned()));
        let setter = option.map(|Prop { name, .. }| format!(".{name}({name})")).unwrap_or_default();
        let call = format!("inject(Steps.{name}({argument}){setter})");
        let (result, body) =
            if recipe.returns_fault { ("Fault", format!("return {call}.get(0)")) } else { ("void", call) };
        out.push('\n');
        java::javadoc(&java::prose(&recipe.doc()), &tags, "  ", &mut out);
        let _ = writeln!(out, "  default {result} {name}({}) {{\n    {body};\n  }}", parameters.join(", "));
    }
    out
}
