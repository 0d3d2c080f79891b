//! Avro's `decimal` and `big-decimal` logical types, which are shown as strings such as `"12.50"`.

use num_bigint::{BigInt, Sign};

use crate::schema::data::{Input, Mismatch, write_zigzag};
use crate::schema::document::{Json, Object};
use crate::schema::limits::MAX_DECIMAL_DIGITS;

#[derive(Clone, Copy)]
pub(super) enum Decimal {
    Scaled {
        precision: usize,
        scale: usize,
    },
    /// `big-decimal`, whose values have their own scale.
    Big,
}

/// The exact value of a decimal number, which is `digits` times ten to the power of `exponent`.
#[derive(PartialEq, Eq)]
pub(super) struct Digits {
    is_negative: bool,
    /// Without zeros at either end.
    digits: String,
    exponent: i64,
}

impl Digits {
    /// Parses a number with an optional fraction and exponent.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (digits, scale) = split(text.strip_prefix('-').unwrap_or(text))?;
        let significant = digits.trim_end_matches('0');
        let exponent =
            if significant.is_empty() { 0 } else { (digits.len() - significant.len()) as i64 - scale };
        Some(Self {
            is_negative: text.starts_with('-'),
            digits: significant.trim_start_matches('0').to_owned(),
            exponent,
        })
    }

    /// Returns the value times ten to the power of `scale`, if that is an integer of at most
    /// `precision` digits.
    fn unscaled(&self, scale: i64, precision: usize) -> Option<BigInt> {
        let zeros = if self.digits.is_empty() { 0 } else { usize::try_from(self.exponent + scale).ok()? };
        let sign = if self.is_negative { "-" } else { "" };
        let fits = self.digits.len() + zeros <= precision.min(MAX_DECIMAL_DIGITS);
        fits.then(|| format!("{sign}0{}{}", self.digits, "0".repeat(zeros)).parse().ok())?
    }
}

/// Returns the digits of an unsigned number as they are written, and its scale.
fn split(text: &str) -> Option<(String, i64)> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    let scale = fraction.len() as i64 - i64::from(exponent.parse::<i32>().ok()?);
    (!whole.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())).then_some((digits, scale))
}

impl Decimal {
    /// Returns the logical type in the properties of a `bytes` or a `fixed`, if it is valid.
    pub(super) fn of(properties: &Object) -> Option<Self> {
        match properties.get("logicalType")?.as_str()? {
            "big-decimal" => Some(Self::Big),
            "decimal" => {
                let precision = properties.get("precision")?.as_integer::<u32>()? as usize;
                let scale = properties.get("scale").map_or(Some(0), |scale| scale.as_integer())?;
                (precision > 0 && scale <= precision).then_some(Self::Scaled { precision, scale })
            }
            _ => None,
        }
    }

    /// Formats a value, whose unscaled part is a big-endian two's complement integer.
    pub(super) fn decode(self, bytes: &[u8]) -> Result<String, Mismatch> {
        let (bytes, scale) = match self {
            Self::Scaled { scale, .. } => (bytes, scale as i64),
            Self::Big => {
                let mut input = Input(bytes);
                let length = input.zigzag()?.cast_unsigned();
                (input.take(length)?, input.zigzag()?)
            }
        };
        let unscaled = BigInt::from_signed_bytes_be(bytes);
        let places = usize::try_from(scale.unsigned_abs()).unwrap_or(usize::MAX);
        // A digit has less than 3.33 bits.
        if unscaled.bits() > MAX_DECIMAL_DIGITS as u64 * 10 / 3 || places > MAX_DECIMAL_DIGITS {
            return Err(Mismatch::new(format!("the decimal has more than {MAX_DECIMAL_DIGITS} digits")));
        }
        let (sign, digits) =
            (if unscaled.sign() == Sign::Minus { "-" } else { "" }, unscaled.magnitude().to_string());
        Ok(match scale {
            0 => format!("{sign}{digits}"),
            ..0 => format!("{sign}{digits}E+{places}"),
            _ => {
                let padded = format!("{digits:0>width$}", width = places + 1);
                let (whole, fraction) = padded.split_at(padded.len() - places);
                format!("{sign}{whole}.{fraction}")
            }
        })
    }

    /// Converts a string or a number, which must not need rounding.
    pub(super) fn encode(self, value: &Json) -> Result<Vec<u8>, Mismatch> {
        let text = value.as_str().or_else(|| value.as_number()).unwrap_or_default();
        let unscaled =
            |scale, precision| Some(Digits::parse(text)?.unscaled(scale, precision)?.to_signed_bytes_be());
        match self {
            Self::Scaled { precision, scale } => unscaled(scale as i64, precision).ok_or_else(|| {
                value.expected(&format!("a decimal with precision {precision} and scale {scale}"))
            }),
            Self::Big => {
                let scale = split(text.trim_start_matches('-')).map_or(0, |(_, scale)| scale);
                let bytes =
                    unscaled(scale, usize::MAX).filter(|_| scale.unsigned_abs() <= MAX_DECIMAL_DIGITS as u64);
                let (bytes, mut out) = (bytes.ok_or_else(|| value.expected("a decimal"))?, Vec::new());
                write_zigzag(&mut out, bytes.len() as i64);
                out.extend(bytes);
                write_zigzag(&mut out, scale);
                Ok(out)
            }
        }
    }
}
