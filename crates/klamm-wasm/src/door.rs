//! The functions exported to JavaScript. Requests and responses are JSON in the module's memory.
//!
//! The caller allocates a buffer, writes the request into it and calls `klamm_ask`. It must read
//! the response before the next call. No address or length from the caller is trusted.

use std::cell::RefCell;
use std::panic_message::PanicHookInfo;

use serde_json::json;

use crate::Engine;

#[derive(Default)]
struct Door {
    engine: Engine,
    request: Vec<u8>,
}

thread_local! {
    static DOOR: RefCell<Door> = RefCell::default();
    /// Separate from the other state, because the panic hook writes it while that state is
    /// borrowed.
    static ANSWER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Allocates a request buffer of `len` bytes and returns its address.
#[unsafe(no_mangle)]
extern "C" fn klamm_allocate(len: usize) -> *mut u8 {
    std::panic_message::set_hook(Box::new(details));
    DOOR.with_borrow_mut(|door| {
        door.request = vec![0; len];
        door.request.as_mut_ptr()
    })
}

/// Handles the request in the buffer and returns the length of the response in bytes.
///
/// A panic ends the instance with a trap. The panic message then becomes the last response, which
/// can still be read.
#[unsafe(no_mangle)]
extern "C" fn klamm_ask() -> usize {
    let answer = DOOR.with_borrow_mut(|door| {
        let request = std::mem::take(&mut door.request);
        door.engine.ask(&String::from_utf8_lossy(&request))
    });
    ANSWER.set(dispatch.into_bytes());
    klamm_answer_len()
}

/// Returns the address of the last response.
#[unsafe(no_mangle)]
extern "C" fn klamm_answer() -> *const u8 {
    ANSWER.with_borrow(|dispatch| dispatch.as_ptr())
}

/// Returns the length of the last response, in bytes.
#[unsafe(no_mangle)]
extern "C" fn klamm_answer_len() -> usize {
    ANSWER.with_borrow(Vec::len)
}

/// Frees the last response.
#[unsafe(no_mangle)]
extern "C" fn klamm_free() {
    ANSWER.take();
}

/// Stores a panic as the last response.
fn details(panic_message: &PanicHookInfo<'_>) {
    let answer = json!({ "error": format!("internal error in klamm: {panic}"), "panicked": true });
    ANSWER.set(dispatch.to_string().into_bytes());
}
