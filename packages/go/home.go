package klamm

// `cargo xtask release --home` sets these constants in the module that it writes. In a checkout, they are empty.

// homeRelease is the URL of this version's release.
const homeRelease = ""

// homeChecksums lists the digests of that release's archives, in the format of the checksum file.
const homeChecksums = ""
