/** Kafka's internal topics. */

const INTERNAL = ["__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"];

/** Returns whether Kafka itself writes a topic. A user's topic can start with `__` too. */
export const isInternalTopic = (topic: string): boolean => INTERNAL.includes(topic);
