//! The search for a shorter list that still has some property.

use std::ops::Range;

/// Tries to remove halves of a list, then quarters, and so on down to single items (ddmin).
/// `try_remove` returns the list's new length if it has removed the items in the range.
pub fn remove_chunks(mut len: usize, try_remove: &mut dyn FnMut(Range<usize>) -> Option<usize>) {
    let mut chunk = len.div_ceil(2);
    while chunk > 0 {
        let mut at = 0;
        while at < len {
            let end = (at + chunk).min(len);
            match try_remove(at..end) {
                Some(shorter) => len = shorter,
                None => at = end,
            }
        }
        chunk /= 2;
    }
}
