//! A box that hides a large type from the compiler.

/// Defines a box for one type, which is stored as a trait object with the given auto traits.
///
/// Each codegen unit that uses a struct gets its own debug information for all types that the
/// struct contains, and in an optimized build its own code to drop them. Both stop at a trait
/// object. The box cannot be generic, because a type parameter is described too.
#[macro_export]
macro_rules! opaque_box {
    ($(#[$doc:meta])* $visibility:vis struct $name:ident(dyn $holder:ident $(+ $bound:ident)* = $content:ty);) => {
        $(#[$doc])*
        $visibility struct $name(Box<dyn $holder $(+ $bound)*>);

        trait $holder: std::any::Any {
            fn content(&self) -> &$content;
            fn content_mut(&mut self) -> &mut $content;
        }

        impl $holder for $content {
            fn content(&self) -> &Self {
                self
            }

            fn content_mut(&mut self) -> &mut Self {
                self
            }
        }

        impl From<$content> for $name {
            fn from(content: $content) -> Self {
                Self(Box::new(content))
            }
        }

        impl From<$name> for $content {
            fn from(opaque: $name) -> Self {
                let any: Box<dyn std::any::Any> = opaque.0;
                *any.downcast().expect("only one type implements the trait")
            }
        }

        impl std::ops::Deref for $name {
            type Target = $content;

            fn deref(&self) -> &$content {
                self.0.content()
            }
        }

        impl std::ops::DerefMut for $name {
            fn deref_mut(&mut self) -> &mut $content {
                self.0.content_mut()
            }
        }
    };
}
