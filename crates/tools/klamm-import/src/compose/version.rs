//! Determines the Kafka release in an image from its tag.

use crate::compose::image::{Image, split_name};

/// The first release of Debezium's image with each Kafka release, from its Dockerfiles.
const DEBEZIUM: [((u16, u16), (u16, u16)); 11] = [
    ((0, 0), (2, 8)),
    ((1, 8), (3, 0)),
    ((2, 0), (3, 3)),
    ((2, 2), (3, 4)),
    ((2, 4), (3, 5)),
    ((2, 5), (3, 6)),
    ((2, 6), (3, 7)),
    ((3, 0), (3, 9)),
    ((3, 2), (4, 0)),
    ((3, 3), (4, 1)),
    ((3, 5), (4, 2)),
];
/// The first release of Debezium's image that the table does not cover.
const DEBEZIUM_END: (u16, u16) = (3, 6);

/// Returns the major and minor version of Kafka, or `None` if the tag does not show them. A
/// version below 3.0 stands for any older release.
pub(crate) fn in_image(image: &str) -> Option<(u16, u16)> {
    let tag = split_name(image).2;
    match Image::from_name(image)? {
        Image::Apache | Image::Bitnami => parse(tag),
        // Confluent Platform 7.x has Kafka 3.x, and 8.x has Kafka 4.x.
        Image::Confluent => parse(tag).map(|(major, minor)| (major.saturating_sub(4), minor)),
        // The version of Scala or of Strimzi comes first.
        Image::Wurstmeister | Image::Plain => parse(tag.rsplit('-').next()?),
        Image::Debezium => {
            let release = parse(tag).filter(|release| *release < DEBEZIUM_END)?;
            DEBEZIUM.iter().rfind(|(first, _)| *first <= release).map(|(_, kafka)| *kafka)
        }
        Image::Klamm | Image::Redpanda | Image::Other => None,
    }
}

fn parse(tag: &str) -> Option<(u16, u16)> {
    let mut numbers = tag.split(['.', '-']).map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tag_gives_the_kafka_release() {
        for (image, expected) in [
            ("confluentinc/cp-kafka:7.6.0", Some((3, 6))),
            ("registry.example:5000/confluentinc/cp-server:8.1.0-1-ubi9@sha256:00", Some((4, 1))),
            ("confluentinc/confluent-local:5.4.3", Some((1, 4))),
            ("apache/kafka-native:3.8.0", Some((3, 8))),
            ("bitnami/kafka:3.7-debian-12", Some((3, 7))),
            ("wurstmeister/kafka:2.13-2.8.1", Some((2, 8))),
            ("quay.io/strimzi/kafka:0.45.0-kafka-3.9.0", Some((3, 9))),
            ("quay.io/debezium/kafka:2.7.3.Final", Some((3, 7))),
            ("quay.io/debezium/kafka:9.0", None),
            ("apache/kafka:latest", None),
            ("apache/kafka", None),
            ("klamm-kafka:0.1.0", None),
            ("example/kafka:3.6", None),
        ] {
            assert_eq!(in_image(image), expected, "{image}");
        }
    }
}
