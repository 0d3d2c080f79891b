//! Generates the test function.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned as _;
use syn::{
    Attribute, Error, FnArg, GenericArgument, Ident, ItemFn, LitStr, Meta, PathArguments, Result, Signature,
    Type,
};

use crate::attributes::{Attributes, check_outer_attributes, last_name_is};
use crate::options::Options;

/// The test's parameter.
struct Parameter<'a> {
    /// The type of the cluster.
    cluster: &'a Type,
    /// Whether it is a reference. Otherwise, it is an `Arc`.
    is_reference: bool,
}

pub(crate) fn expand(options: TokenStream, function: TokenStream) -> Result<TokenStream> {
    let Options { builder, builder_calls, mut runner_calls, runtime_option, is_in_virtual_time, .. } =
        syn::parse2(options)?;
    let mut function: ItemFn = syn::parse2(function)?;
    let Attributes { test: attributes, locks, body } = Attributes::sort(std::mem::take(&mut function.attrs))?;
    function.attrs = body;
    check_outer_attributes(&function)?;
    let Parameter { cluster, is_reference } = parameter(&function.sig)?;
    let is_async = function.sig.asyncness.is_some();
    if let Some(option) = runtime_option.filter(|_| !is_async) {
        return Err(Error::new(option, "`flavor` selects a tokio runtime, so the test must be `async`"));
    }
    let should_panic = attributes.iter().find(|attribute| attribute.path().is_ident("should_panic"));
    if let Some(attribute) = should_panic {
        let expected = expected_panic(attribute)?;
        runner_calls.extend(quote!(.should_panic(#expected)));
    }

    let (name, visibility) = (&function.sig.ident, &function.vis);
    let builder = builder.map_or_else(|| quote!(<#cluster>::builder()), |builder| quote!((#builder)));
    let shared = Ident::new("cluster", Span::mixed_site());
    let argument = if is_reference { quote!(&#shared) } else { quote!(#shared) };
    // The span makes an error about the return type point at it.
    let run = if is_async {
        quote_spanned!(function.sig.output.span()=> run_async(async |#shared| #name(#argument).await))
    } else {
        quote_spanned!(function.sig.output.span()=> run(|#shared| #name(#argument)))
    };
    let mut call = quote!(<#cluster>::__test_runner(|| #builder #builder_calls) #runner_calls.#run);
    let mut items = quote!(#function);
    if !locks.is_empty() {
        // The parent of a test in virtual time already holds the locks.
        let is_locked = match is_in_virtual_time {
            true => quote!(<#cluster>::__test_runner(<#cluster>::builder).is_in_child_process()),
            false => quote!(false),
        };
        // serial_test accepts only `()` or a `Result`.
        items.extend(quote! {
            fn __klamm_run() -> ::std::process::ExitCode { #call }
            #(#locks)*
            fn __klamm_run_with_locks() -> ::core::result::Result<::std::process::ExitCode, ()> {
                ::core::result::Result::Ok(__klamm_run())
            }
        });
        call = quote! {
            if #is_locked { __klamm_run() } else { __klamm_run_with_locks().unwrap_or(::std::process::ExitCode::FAILURE) }
        };
    }
    // The harness requires `()` from a test that should panic, and fails it if it returns.
    let (output, body) = match should_panic {
        Some(_) => (quote!(), quote!(let _ = #call;)),
        None => (quote!(-> ::std::process::ExitCode), call),
    };
    // test-log adds `#[test]` unless that follows it.
    Ok(quote! {
        #(#attributes)*
        #[::core::prelude::v1::test]
        #visibility fn #name() #output {
            #items
            #body
        }
    })
}

fn parameter(signature: &Signature) -> Result<Parameter<'_>> {
    let cluster = if signature.asyncness.is_some() { "klamm::Cluster" } else { "klamm::blocking::Cluster" };
    let message = format!(
        "the test must have one parameter, `cluster: &{cluster}`; to move the cluster into a task, take \
         `Arc<{cluster}>`"
    );
    let inputs: Vec<_> = signature.inputs.iter().collect();
    let [FnArg::Typed(input)] = inputs[..] else { return Err(Error::new_spanned(signature, message)) };
    match &*input.ty {
        Type::Reference(reference) if reference.mutability.is_none() => {
            return Ok(Parameter { cluster: &reference.elem, is_reference: true });
        }
        Type::Path(path) if last_name_is(&path.path, "Arc") => {
            if let Some(PathArguments::AngleBracketed(generics)) =
                path.path.segments.last().map(|last| &last.arguments)
                && let Some(GenericArgument::Type(cluster)) = generics.args.first()
            {
                return Ok(Parameter { cluster, is_reference: false });
            }
        }
        _ => {}
    }
    Err(Error::new_spanned(&input.ty, message))
}

/// Returns the text that `#[should_panic]` expects, which is empty if any panic will do.
fn expected_panic(attribute: &Attribute) -> Result<TokenStream> {
    let mut expected = quote!("");
    match &attribute.meta {
        Meta::Path(_) => {}
        Meta::NameValue(pair) => {
            let value = &pair.value;
            expected = quote!(#value);
        }
        Meta::List(_) => attribute.parse_nested_meta(|option| {
            let value: LitStr = option.value()?.parse()?;
            expected = quote!(#value);
            Ok(())
        })?,
    }
    Ok(expected)
}

#[cfg(test)]
mod tests {
    use super::expand;

    const ASYNC_TEST: &str = "async fn t(cluster: &Cluster) {}";

    fn error(options: &str, function: &str) -> String {
        expand(options.parse().unwrap(), function.parse().unwrap()).unwrap_err().to_string()
    }

    #[test]
    fn invalid_option_gets_an_error_with_its_fix() {
        for (options, expected) in [
            ("brokerz = 3", "unknown option `brokerz`; the options are topic, config, brokers,"),
            ("start_paused = true", "unknown option `start_paused`"),
            (r#"topic = "orders""#, r#"write it as in `topic("orders", 6, 3)`"#),
            (r#"topic("orders", 6)"#, r#"write it as in `topic("orders", 6, 3)`"#),
            (
                r#"topic("orders", 6, 3, "compact")"#,
                r#"write it as in `config("cleanup.policy", "compact")`"#,
            ),
            ("fast = true", "write it as in `fast`"),
            ("brokers = 1, brokers = 2", "the option `brokers` is set twice"),
            ("timeout = 30", "invalid timeout"),
            (r#"timeout = "30""#, "invalid timeout"),
            (r#"timeout = "0s""#, "invalid timeout"),
            (r#"timeout = "1.5s""#, "invalid timeout"),
            (r#"timeout = "99999999999999999h""#, "invalid timeout"),
            (r#"flavor = "threaded""#, "invalid flavor"),
            ("worker_threads = 2", r#"needs `flavor = "multi_thread"`"#),
        ] {
            let error = error(options, ASYNC_TEST);
            assert!(error.contains(expected), "{options}: {error}");
        }
    }

    #[test]
    fn invalid_function_gets_an_error_with_its_fix() {
        for (options, function, expected) in [
            ("", "async fn t() {}", "`cluster: &klamm::Cluster`"),
            ("", "fn t(cluster: Cluster) {}", "`cluster: &klamm::blocking::Cluster`"),
            ("", "async fn t(cluster: &mut Cluster) {}", "`Arc<klamm::Cluster>`"),
            ("", "#[tokio::test] async fn t(cluster: &Cluster) {}", "replaces this attribute"),
            ("", "fn t() { serial_test::local_serial_core(vec![], None, || {}); }", "swap them"),
            ("", "async fn t() { let _result = super::t(1).await; _result }", "test-case"),
            (r#"flavor = "multi_thread""#, "fn t(cluster: &Cluster) {}", "must be `async`"),
        ] {
            let error = error(options, function);
            assert!(error.contains(expected), "{function}: {error}");
        }
    }

    #[test]
    fn timeout_is_converted_to_milliseconds() {
        for (timeout, millis) in [("250ms", 250), ("90s", 90_000), ("10m", 600_000), ("2 h", 7_200_000)] {
            let options = format!("timeout = {timeout:?}").parse().unwrap();
            let test = expand(options, ASYNC_TEST.parse().unwrap()).unwrap().to_string();
            assert!(test.contains(&format!("timeout_millis ({millis}u64)")), "{test}");
        }
    }
}
