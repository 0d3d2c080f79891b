//! Deterministic randomness: named streams derived from one seed.

use klamm_wire::Uuid;
use rand_core::{Rng as _, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

/// A seeded random number generator. Streams with different names are independent of each other.
#[derive(Debug, Clone)]
pub struct Rng(Xoshiro256PlusPlus);

impl Rng {
    /// Creates a generator from a seed.
    pub fn from_seed(seed: u64) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// Creates the stream `name` of a root seed. The same seed and name always give the same
    /// stream.
    pub fn stream(root_seed: u64, name: &str) -> Self {
        // Use FNV-1a because it is stable across builds and platforms, which a `Hasher` does not
        // guarantee.
        let hash = name
            .bytes()
            .fold(0xcbf2_9ce4_8422_2325_u64, |h, b| (h ^ u64::from(b)).wrapping_mul(0x0000_0100_0000_01b3));
        Self::from_seed(root_seed ^ hash)
    }

    /// Returns 64 random bits.
    pub fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a number in `0..bound`, uniform except for a bias below 2⁻³². `bound` must not be 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.next_u64()) * u128::from(bound)) >> 64) as u64
    }

    /// Returns `true` with probability `p` (0.0 to 1.0).
    pub fn chance(&mut self, p: f64) -> bool {
        const SCALE: f64 = (1_u64 << 53) as f64;
        ((self.next_u64() >> 11) as f64) < p * SCALE
    }

    /// Returns a random (version 4) UUID. As in Kafka, its base64 form never starts with a dash.
    pub fn uuid(&mut self) -> Uuid {
        loop {
            let mut bytes = [0_u8; 16];
            bytes[..8].copy_from_slice(&self.next_u64().to_be_bytes());
            bytes[8..].copy_from_slice(&self.next_u64().to_be_bytes());
            bytes[6] = bytes[6] & 0x0f | 0x40;
            bytes[8] = bytes[8] & 0x3f | 0x80;
            // Kafka prints ids in URL-safe base64. A leading '-' (value 62) looks like a
            // command-line option, so Kafka generates another id.
            if bytes[0] >> 2 != 62 {
                return Uuid::from_bytes(bytes);
            }
        }
    }
}
