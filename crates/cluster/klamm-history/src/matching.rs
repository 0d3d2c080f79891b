//! Maximum matchings in bipartite graphs, such as between connections and the consumers that may
//! have opened them.

/// Returns the largest number of items that can each be given a different one of their
/// `candidates`, using only the candidates below `limit`.
pub(crate) fn maximum_matching(candidates: &[Vec<usize>], limit: usize) -> usize {
    let mut matched = vec![None; limit];
    let mut size = 0;
    for item in 0..candidates.len() {
        size += usize::from(augment(candidates, item, &mut matched, &mut vec![false; limit]));
    }
    size
}

/// Gives a candidate to `item`, and moves other items if necessary (Kuhn's algorithm).
fn augment(
    candidates: &[Vec<usize>],
    item: usize,
    matched: &mut [Option<usize>],
    visited: &mut [bool],
) -> bool {
    for &candidate in &candidates[item] {
        if candidate >= matched.len() || std::mem::replace(&mut visited[candidate], true) {
            continue;
        }
        if matched[candidate].is_none_or(|other| augment(candidates, other, matched, visited)) {
            matched[candidate] = Some(item);
            return true;
        }
    }
    false
}
