//! The functions exported to JavaScript. Requests and responses are JSON in the module's memory.
//!
//! The caller allocates a buffer, writes the request into it and calls `klamm_ask`. It must read
//! the response before the next call. No address or length from the caller is trusted.

use std::cell::RefCell;
use std::panic::PanicHookInfo;

use serde_json::json;

use crate::Engine;

#[derive(Default)]
struct State {
    engine: Engine,
    request: Vec<u8>,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
    /// Separate from the other state, because the panic hook writes it while that state is
    /// borrowed.
    static RESPONSE: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Allocates a request buffer of `len` bytes and returns its address.
#[unsafe(no_mangle)]
extern "C" fn klamm_allocate(len: usize) -> *mut u8 {
    std::panic::set_hook(Box::new(store_panic));
    STATE.with_borrow_mut(|state| {
        state.request = vec![0; len];
        state.request.as_mut_ptr()
    })
}

/// Handles the request in the buffer and returns the length of the response in bytes.
///
/// A panic ends the instance with a trap. The panic message then becomes the last response, which
/// can still be read.
#[unsafe(no_mangle)]
extern "C" fn klamm_ask() -> usize {
    let response = STATE.with_borrow_mut(|state| {
        let request = std::mem::take(&mut state.request);
        state.engine.handle(&String::from_utf8_lossy(&request))
    });
    RESPONSE.set(response.into_bytes());
    klamm_answer_len()
}

/// Returns the address of the last response.
#[unsafe(no_mangle)]
extern "C" fn klamm_answer() -> *const u8 {
    RESPONSE.with_borrow(|response| response.as_ptr())
}

/// Returns the length of the last response, in bytes.
#[unsafe(no_mangle)]
extern "C" fn klamm_answer_len() -> usize {
    RESPONSE.with_borrow(Vec::len)
}

/// Frees the last response.
#[unsafe(no_mangle)]
extern "C" fn klamm_free() {
    RESPONSE.take();
}

/// Stores a panic as the last response.
fn store_panic(panic: &PanicHookInfo<'_>) {
    let response = json!({ "error": format!("internal error in klamm: {panic}"), "panicked": true });
    RESPONSE.set(response.to_string().into_bytes());
}
