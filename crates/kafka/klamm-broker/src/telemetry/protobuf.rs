//! A minimal zero-copy protobuf reader that iterates over the fields of a message.

/// The error for bytes that are not a valid message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Malformed;

/// The value of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Value<'a> {
    /// An integer, boolean or enum value.
    Varint(u64),
    /// Eight bytes.
    Fixed64([u8; 8]),
    /// A string, bytes or a nested message.
    Bytes(&'a [u8]),
    /// Four bytes.
    Fixed32([u8; 4]),
}

impl<'a> Value<'a> {
    /// Interprets the value as a nested message.
    pub(super) fn fields(self) -> Result<Fields<'a>, Malformed> {
        if let Self::Bytes(bytes) = self { Ok(Fields(bytes)) } else { Err(Malformed) }
    }

    pub(super) fn text(self) -> Result<&'a str, Malformed> {
        let Self::Bytes(bytes) = self else { return Err(Malformed) };
        std::str::from_utf8(bytes).map_err(|_| Malformed)
    }

    pub(super) fn varint(self) -> Result<u64, Malformed> {
        if let Self::Varint(number) = self { Ok(number) } else { Err(Malformed) }
    }

    pub(super) fn fixed64(self) -> Result<[u8; 8], Malformed> {
        if let Self::Fixed64(bytes) = self { Ok(bytes) } else { Err(Malformed) }
    }
}

/// An iterator over a message's field numbers and values. It ends after the first error.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fields<'a>(pub(super) &'a [u8]);

impl<'a> Iterator for Fields<'a> {
    type Item = Result<(u64, Value<'a>), Malformed>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.0.is_empty() {
            return None;
        }
        let field = self.field();
        if field.is_none() {
            self.0 = &[];
        }
        Some(field.ok_or(Malformed))
    }
}

impl<'a> Fields<'a> {
    fn field(&mut self) -> Option<(u64, Value<'a>)> {
        let key = self.varint()?;
        let value = match key & 7 {
            0 => Value::Varint(self.varint()?),
            1 => Value::Fixed64(*self.0.split_off(..8)?.first_chunk()?),
            2 => {
                let length = usize::try_from(self.varint()?).ok()?;
                Value::Bytes(self.0.split_off(..length)?)
            }
            5 => Value::Fixed32(*self.0.split_off(..4)?.first_chunk()?),
            // Groups, which OpenTelemetry does not use, and undefined wire types.
            _ => return None,
        };
        (key >> 3 != 0).then_some((key >> 3, value))
    }

    fn varint(&mut self) -> Option<u64> {
        let mut number = 0;
        for shift in (0..64).step_by(7) {
            let byte = *self.0.split_off_first()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Some(number);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_every_wire_type() {
        let bytes = [
            &[1 << 3, 0xac, 0x02][..],
            &[2 << 3 | 1, 1, 0, 0, 0, 0, 0, 0, 0],
            &[3 << 3 | 2, 2, b'h', b'i'],
            &[0x85, 0x01, 7, 0, 0, 0],
        ]
        .concat();
        let fields: Result<Vec<_>, _> = Fields(&bytes).collect();
        let expected = [
            (1, Value::Varint(300)),
            (2, Value::Fixed64([1, 0, 0, 0, 0, 0, 0, 0])),
            (3, Value::Bytes(b"hi")),
            (16, Value::Fixed32([7, 0, 0, 0])),
        ];
        assert_eq!(fields.unwrap(), expected);
        // Truncated input yields at most one error, as the last item.
        for cut in 1..bytes.len() {
            let fields: Vec<_> = Fields(&bytes[..cut]).collect();
            assert!(fields.iter().rev().skip(1).all(Result::is_ok), "{cut}: {fields:?}");
        }
    }

    #[test]
    fn invalid_fields_are_malformed() {
        for bytes in [
            &[0x80][..],
            &[0xff; 11],
            &[0, 0],
            &[1 << 3 | 3],
            &[1 << 3 | 7],
            &[1 << 3 | 2, 3, 1, 2],
            &[1 << 3 | 2, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
        ] {
            assert_eq!(Fields(bytes).collect::<Vec<_>>(), [Err(Malformed)], "{bytes:?}");
        }
    }
}
