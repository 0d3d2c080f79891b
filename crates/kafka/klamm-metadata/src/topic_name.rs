//! Topic name validation (`Topic`).

/// The maximum length of a topic name. Directory names add `-` and the partition number, and file
/// systems allow 255 characters.
const MAX_NAME_LENGTH: usize = 249;

/// Validates a topic name, and returns Kafka's error message if it is invalid.
pub fn validate(name: &str) -> Result<(), String> {
    let reason = match name {
        "" => "the empty string is not allowed".to_owned(),
        "." => "'.' is not allowed".to_owned(),
        ".." => "'..' is not allowed".to_owned(),
        _ if name.chars().count() > MAX_NAME_LENGTH => {
            format!("the length of '{name}' is longer than the max allowed length {MAX_NAME_LENGTH}")
        }
        _ if !name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-')) => {
            format!(
                "'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"
            )
        }
        _ => return Ok(()),
    };
    Err(format!("Topic name is invalid: {reason}"))
}

/// Returns the key that colliding names share, or `None` if the name contains neither `.` nor `_`.
/// Names that differ only in those characters collide because they would share metric names.
pub fn collision_key(name: &str) -> Option<String> {
    name.contains(['.', '_']).then(|| name.replace('.', "_"))
}
