import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The Apache Kafka share consumer (KIP-932): several members on one partition, every
 * acknowledgement type, and members that hold on to records.
 */
public final class JavaShare {
    private static final int RECORDS = 2_000;

    private final String bootstrap;
    private final String topic;
    private final Admin admin;

    private JavaShare(String bootstrap, String unique) {
        this.bootstrap = bootstrap;
        this.topic = unique;
        this.admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    public static void main(String[] arguments) {
        Program.main("java-share", arguments, (bootstrap, unique) -> new JavaShare(bootstrap, unique).run());
    }

    private String run() throws Exception {
        get(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3))).all());
        produce();
        implicit();
        explicit();
        expired();
        renewed();
        limited();
        committed();
        deadLetters();
        tools();
        return "records=" + RECORDS + " version=" + org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
    }

    private void produce() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "acks", "all", "linger.ms", 5, "batch.size", 1_000,
                "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class);
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(config)) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int n = 0; n < RECORDS; n++) sent.add(producer.send(new ProducerRecord<>(topic, "" + n)));
            for (Future<RecordMetadata> future : sent) future.get(Program.WAIT_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Checks that a group recreated after deletion reads everything again. */
    private void implicit() throws Exception {
        String group = group("implicit");
        readAll(group);
        get(admin.deleteShareGroups(List.of(group)).all());
        set(group, "share.auto.offset.reset", "earliest");
        readAll(group);
    }

    /** Checks that one member with implicit acknowledgement receives each record once. */
    private void readAll(String group) throws Exception {
        Map<Long, Integer> seen = new HashMap<>();
        try (KafkaShareConsumer<String, String> consumer = consumer(group, "implicit")) {
            long end = System.currentTimeMillis() + Program.WAIT_MS;
            while (seen.size() < RECORDS && System.currentTimeMillis() < end) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    seen.merge(record.offset(), 1, Integer::sum);
                }
            }
        }
        check(seen.size() == RECORDS, "%s of %s records", seen.size(), RECORDS);
        check(seen.values().stream().allMatch(times -> times == 1), "records came twice");
    }

    /**
     * Three members accept most records, release every tenth once and reject every seventh. Another
     * leaves with acquired records.
     */
    private void explicit() throws Exception {
        String group = group("explicit");
        // Each member holds its first records until every member has some.
        set(group, "share.record.lock.duration.ms", "60000");
        Map<Long, Integer> accepted = new ConcurrentHashMap<>();
        Set<Long> rejected = ConcurrentHashMap.newKeySet();
        KafkaShareConsumer<String, String> leaver = consumer(group, "explicit");
        List<Long> acquired = new ArrayList<>();
        long end = System.currentTimeMillis() + Program.WAIT_MS;
        while (acquired.isEmpty() && System.currentTimeMillis() < end) {
            leaver.poll(Duration.ofMillis(200)).forEach(record -> acquired.add(record.offset()));
        }
        check(!acquired.isEmpty(), "the member that leaves got nothing");
        List<Thread> members = new ArrayList<>();
        List<Throwable> failed = new ArrayList<>();
        CountDownLatch all = new CountDownLatch(3);
        for (int i = 0; i < 3; i++) {
            members.add(new Thread(() -> {
                try (KafkaShareConsumer<String, String> consumer = consumer(group, "explicit")) {
                    boolean first = true;
                    while (accepted.size() + rejected.size() < RECORDS && System.currentTimeMillis() < end) {
                        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                        if (first && !records.isEmpty()) {
                            // Wait until every member has acquired part of the partition.
                            first = false;
                            all.countDown();
                            check(all.await(Program.WAIT_MS, TimeUnit.MILLISECONDS), "%s members got no records", all.getCount());
                        }
                        for (ConsumerRecord<String, String> record : records) {
                            AcknowledgeType type = AcknowledgeType.ACCEPT;
                            if (record.offset() % 7 == 0) type = AcknowledgeType.REJECT;
                            else if (record.offset() % 10 == 0 && record.deliveryCount().orElse((short) 1) < 3) type = AcknowledgeType.RELEASE;
                            consumer.acknowledge(record, type);
                            if (type == AcknowledgeType.ACCEPT) accepted.merge(record.offset(), 1, Integer::sum);
                            if (type == AcknowledgeType.REJECT) rejected.add(record.offset());
                        }
                        for (var error : consumer.commitSync().entrySet()) {
                            if (error.getValue().isPresent()) throw error.getValue().get();
                        }
                    }
                } catch (Throwable error) {
                    synchronized (failed) {
                        failed.add(error);
                    }
                }
            }));
        }
        members.forEach(Thread::start);
        Program.await("a stable group of four", () -> {
            ShareGroupDescription now = describe(group);
            return now.groupState() == GroupState.STABLE && now.members().size() == 4;
        });
        check(get(admin.listGroups(new ListGroupsOptions().withTypes(Set.of(GroupType.SHARE))).all()).stream()
                .anyMatch(listed -> listed.groupId().equals(group)), "the group is not listed by its type");
        leaver.close(Duration.ZERO);
        for (Thread member : members) member.join(Program.WAIT_MS);
        for (Throwable error : failed) throw new IllegalStateException(error);
        check(accepted.size() + rejected.size() == RECORDS, "%s accepted and %s rejected", accepted.size(), rejected.size());
        check(accepted.values().stream().allMatch(times -> times == 1), "a record was accepted twice");
        Program.await("an empty group", () -> describe(group).groupState() == GroupState.EMPTY);
    }

    /**
     * Checks that records whose lock expires go to another member, and that the first can no longer
     * accept them.
     */
    private void expired() throws Exception {
        String group = group("expired");
        set(group, "share.record.lock.duration.ms", "1000");
        List<ConsumerRecord<String, String>> acquired = new ArrayList<>();
        try (KafkaShareConsumer<String, String> owner = consumer(group, "explicit");
                KafkaShareConsumer<String, String> other = consumer(group, "explicit")) {
            Program.await("records", () -> {
                owner.poll(Duration.ofMillis(200)).forEach(acquired::add);
                return !acquired.isEmpty();
            });
            long first = acquired.get(0).offset();
            Program.await("a record that another member held", () -> {
                boolean redelivered = false;
                for (ConsumerRecord<String, String> record : other.poll(Duration.ofMillis(200))) {
                    redelivered |= record.offset() == first && record.deliveryCount().orElse((short) 0) > 1;
                    other.acknowledge(record, AcknowledgeType.ACCEPT);
                }
                return redelivered;
            });
            // Nothing is committed yet, because late acknowledgements of completed records are
            // silently ignored.
            for (ConsumerRecord<String, String> record : acquired) owner.acknowledge(record, AcknowledgeType.ACCEPT);
            var errors = owner.commitSync().values();
            check(errors.stream().anyMatch(error -> error.orElse(null) instanceof InvalidRecordStateException), "late acknowledgements: %s", errors);
        }
    }

    /** Checks that renewed records stay acquired and count as one delivery. */
    private void renewed() throws Exception {
        int lock = 3_000;
        String group = group("renewed");
        set(group, "share.record.lock.duration.ms", "" + lock);
        Map<Long, ConsumerRecord<String, String>> acquired = new HashMap<>();
        try (KafkaShareConsumer<String, String> owner = consumer(group, "explicit");
                KafkaShareConsumer<String, String> other = consumer(group, "explicit")) {
            Program.await("records", () -> {
                owner.poll(Duration.ofMillis(200)).forEach(record -> acquired.put(record.offset(), record));
                return !acquired.isEmpty();
            });
            check(owner.acquisitionLockTimeoutMs().orElse(0) == lock, "a lock of %s", owner.acquisitionLockTimeoutMs());
            Map<Long, ConsumerRecord<String, String>> now = new HashMap<>(acquired);
            int others = 0;
            long end = System.currentTimeMillis() + 3 * lock;
            while (System.currentTimeMillis() < end) {
                now.values().forEach(record -> owner.acknowledge(record, AcknowledgeType.RENEW));
                now.clear();
                // Renewed records are returned again before any others. Renewals wait for the
                // in-flight fetch.
                Program.await("what was renewed", () -> {
                    owner.poll(Duration.ofMillis(100)).forEach(record -> now.put(record.offset(), record));
                    return !now.isEmpty();
                });
                check(now.keySet().equals(acquired.keySet()), "%s instead of %s", now.keySet(), acquired.keySet());
                for (ConsumerRecord<String, String> record : other.poll(Duration.ofMillis(100))) {
                    check(!acquired.containsKey(record.offset()), "%s was given to another member", record.offset());
                    other.acknowledge(record, AcknowledgeType.ACCEPT);
                    others++;
                }
            }
            check(others > 0, "the other member got nothing");
            for (ConsumerRecord<String, String> record : now.values()) {
                check(record.deliveryCount().orElse((short) 0) == 1, "%s was delivered %s times", record.offset(), record.deliveryCount());
                owner.acknowledge(record, AcknowledgeType.ACCEPT);
            }
            var errors = owner.commitSync().values();
            check(!errors.isEmpty() && errors.stream().allMatch(java.util.Optional::isEmpty), "acknowledgements: %s", errors);
        }
    }

    /** Checks that a member's record limit is enforced even if the log's batches are larger. */
    private void limited() {
        int most = 7;
        String group = group("limited");
        Properties config = config(group, "explicit");
        config.putAll(Map.of("share.acquire.mode", "record_limit", "max.poll.records", most));
        Map<Long, Integer> seen = new HashMap<>();
        try (KafkaShareConsumer<String, String> consumer = consumer(config)) {
            long end = System.currentTimeMillis() + Program.WAIT_MS;
            while (seen.size() < 20 * most && System.currentTimeMillis() < end) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                check(records.count() <= most, "%s records in one poll", records.count());
                for (ConsumerRecord<String, String> record : records) {
                    seen.merge(record.offset(), 1, Integer::sum);
                    consumer.acknowledge(record, AcknowledgeType.ACCEPT);
                }
            }
        }
        check(seen.size() == 20 * most, "%s records", seen.size());
        check(seen.keySet().stream().allMatch(offset -> offset < 20 * most), "not the first ones: %s", seen.keySet());
        check(seen.values().stream().allMatch(times -> times == 1), "records came twice");
    }

    /**
     * Checks that a read_committed group skips aborted records and stops at an open transaction
     * until it ends.
     */
    private void committed() throws Exception {
        String log = topic + "-transactions";
        get(admin.createTopics(List.of(new NewTopic(log, 1, (short) 3))).all());
        String group = group("committed");
        set(group, "share.isolation.level", "read_committed");
        Map<String, Integer> seen = new HashMap<>();
        try (KafkaProducer<String, String> producer = transactional("ended");
                KafkaProducer<String, String> open = transactional("open");
                KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(config(group, "implicit"))) {
            consumer.subscribe(List.of(log));
            Set<String> expected = new HashSet<>();
            for (int n = 0; n < 10; n++) {
                write(producer, log, "aborted-" + n);
                producer.abortTransaction();
                expected.addAll(write(producer, log, "committed-" + n));
                producer.commitTransaction();
            }
            Set<String> later = write(open, log, "open");
            later.addAll(write(producer, log, "behind"));
            producer.commitTransaction();
            Program.await("what is committed", () -> read(consumer, seen).keySet().containsAll(expected));
            check(read(consumer, seen).keySet().equals(expected), "before the last transaction ended: %s", seen.keySet());
            open.commitTransaction();
            expected.addAll(later);
            Program.await("what was open", () -> read(consumer, seen).keySet().containsAll(expected));
        }
        check(seen.keySet().stream().noneMatch(value -> value.startsWith("aborted")), "aborted records: %s", seen.keySet());
        check(seen.values().stream().allMatch(times -> times == 1), "records came twice");
    }

    /**
     * Checks that records that are rejected or exceed the delivery limit are copied once to the
     * dead-letter queue (KIP-1191).
     */
    private void deadLetters() throws Exception {
        String group = group("dead"), queue = "dlq." + topic;
        Map<String, String> enabled = Map.of("errors.deadletterqueue.group.enable", "true");
        get(admin.createTopics(List.of(new NewTopic(queue, 1, (short) 3).configs(enabled))).all());
        set(group, "errors.deadletterqueue.topic.name", queue);
        set(group, "errors.deadletterqueue.copy.record.enable", "true");
        set(group, "share.delivery.count.limit", "2");
        Map<String, String> expected = new HashMap<>();
        int accepted = 0;
        try (KafkaShareConsumer<String, String> consumer = consumer(group, "explicit")) {
            long end = System.currentTimeMillis() + Program.WAIT_MS;
            while (accepted + expected.size() < RECORDS && System.currentTimeMillis() < end) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    short deliveries = record.deliveryCount().orElse((short) 0);
                    AcknowledgeType type = record.offset() % 7 == 0 ? AcknowledgeType.REJECT
                            : record.offset() % 50 == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
                    consumer.acknowledge(record, type);
                    if (type == AcknowledgeType.ACCEPT) accepted++;
                    String why = type == AcknowledgeType.REJECT ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
                    if (type == AcknowledgeType.REJECT || type == AcknowledgeType.RELEASE && deliveries == 2) {
                        expected.put("" + record.offset(), letter(group, record.offset(), deliveries, why, record.value()));
                    }
                }
            }
            consumer.commitSync();
        }
        check(accepted + expected.size() == RECORDS, "%s accepted and %s given up", accepted, expected.size());
        Map<String, String> letters = new HashMap<>();
        Properties config = config(group, "explicit");
        config.keySet().removeAll(Set.of("group.id", "share.acknowledgement.mode"));
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config)) {
            TopicPartition partition = new TopicPartition(queue, 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            Program.await("a letter for each record that was given up", () -> {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    Map<String, String> headers = new TreeMap<>();
                    record.headers().forEach(header -> headers.put(header.key(), new String(header.value(), StandardCharsets.UTF_8)));
                    String before = letters.put(headers.get("__dlq.errors.offset"), headers + " " + record.value());
                    check(before == null, "the queue got a duplicate: %s", before);
                }
                return letters.size() >= expected.size();
            });
        }
        check(letters.equals(expected), "%s instead of %s", letters, expected);
    }

    private String letter(String group, long offset, short deliveries, String why, String value) {
        return new TreeMap<>(Map.of("__dlq.errors.topic", topic, "__dlq.errors.partition", "0", "__dlq.errors.offset", "" + offset,
                "__dlq.errors.group", group, "__dlq.errors.delivery.count", "" + deliveries, "__dlq.errors.message", why)) + " " + value;
    }

    private static Map<String, Integer> read(KafkaShareConsumer<String, String> consumer, Map<String, Integer> seen) {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> seen.merge(record.value(), 1, Integer::sum));
        return seen;
    }

    private KafkaProducer<String, String> transactional(String name) {
        KafkaProducer<String, String> producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap,
                "transactional.id", topic + "-" + name), new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /** Starts a transaction and waits until its records are in the log. */
    private static Set<String> write(KafkaProducer<String, String> producer, String log, String name) throws Exception {
        producer.beginTransaction();
        Set<String> values = new HashSet<>();
        for (int n = 0; n < 3; n++) {
            values.add(name + "-" + n);
            producer.send(new ProducerRecord<>(log, name + "-" + n)).get(Program.WAIT_MS, TimeUnit.MILLISECONDS);
        }
        return values;
    }

    /** Tests kafka-console-share-consumer and kafka-share-groups. */
    private void tools() throws Exception {
        String group = group("tools");
        String read = tool(org.apache.kafka.tools.consumer.ConsoleShareConsumer::main, "--topic", topic, "--group", group,
                "--max-messages", "" + RECORDS, "--timeout-ms", "" + Program.WAIT_MS);
        check(read.lines().distinct().count() == RECORDS, "the console consumer read %s", read);
        check(share("--list").lines().anyMatch(group::equals), "the group is not listed");
        Program.await("an empty group", () -> describe(group).groupState() == GroupState.EMPTY);
        String state = share("--describe", "--state", "--group", group);
        check(state.contains("Empty"), "its state: %s", state);
        // The persisted start offset is the one written with the last change, so it is not yet the
        // end offset.
        String offsets = share("--describe", "--offsets", "--group", group);
        check(offsets.lines().anyMatch(line -> line.matches(".*" + topic + " +0 .*[1-9].*")), "its offsets: %s", offsets);
        try (KafkaShareConsumer<String, String> consumer = consumer(group, "implicit")) {
            Program.await("a member", () -> {
                consumer.poll(Duration.ofMillis(100));
                return !describe(group).members().isEmpty();
            });
            String members = share("--describe", "--members", "--group", group);
            check(members.contains(topic), "its members: %s", members);
        }
        Program.await("an empty group", () -> describe(group).groupState() == GroupState.EMPTY);
        share("--reset-offsets", "--to-earliest", "--execute", "--group", group, "--topic", topic);
        String reset = share("--describe", "--offsets", "--group", group);
        check(reset.lines().anyMatch(line -> line.matches(".*" + topic + " +0 +0( .*)?")), "its offsets after a reset: %s", reset);
        String forgotten = share("--delete-offsets", "--group", group, "--topic", topic);
        check(forgotten.lines().anyMatch(line -> line.matches(topic + " +Successful *")), "the deletion of its offsets: %s", forgotten);
        String nothing = share("--describe", "--offsets", "--group", group);
        check(nothing.contains("has no offset information"), "its offsets after their deletion: %s", nothing);
        String deleted = share("--delete", "--group", group);
        check(deleted.contains("successful"), "its deletion: %s", deleted);
    }

    private String share(String... arguments) throws Exception {
        return tool(org.apache.kafka.tools.consumer.group.ShareGroupCommand::main, arguments);
    }

    private String tool(Tool.Main main, String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of("--bootstrap-server", bootstrap));
        all.addAll(List.of(arguments));
        Tool.Result result = Tool.run(main, false, all.toArray(String[]::new));
        check(result.code() == 0, "%s ended with %s: %s", all, result.code(), result.text());
        return result.text();
    }

    /** Configures a group that starts at the earliest offset. */
    private String group(String name) {
        String group = topic + "-" + name;
        set(group, "share.auto.offset.reset", "earliest");
        return group;
    }

    private void set(String group, String key, String value) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        get(admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all());
    }

    private KafkaShareConsumer<String, String> consumer(String group, String mode) {
        return consumer(config(group, mode));
    }

    private KafkaShareConsumer<String, String> consumer(Properties config) {
        KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(config);
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    private Properties config(String group, String mode) {
        Properties config = new Properties();
        config.putAll(Map.of("bootstrap.servers", bootstrap, "group.id", group, "share.acknowledgement.mode", mode, "max.poll.records", 100,
                "key.deserializer", StringDeserializer.class.getName(), "value.deserializer", StringDeserializer.class.getName()));
        return config;
    }

    private ShareGroupDescription describe(String group) {
        return get(admin.describeShareGroups(List.of(group)).all()).get(group);
    }

    private static void check(boolean condition, String message, Object... arguments) {
        Records.check(condition, message, arguments);
    }

    private static <T> T get(KafkaFuture<T> future) {
        try {
            return future.get(Program.WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (Exception error) {
            throw new IllegalStateException(error);
        }
    }
}
