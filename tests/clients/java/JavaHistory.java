import java.io.BufferedWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionAbortedException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Java clients that record a history for anomaly checking. Arguments: BOOTSTRAP TOPIC STOP-FILE
 * ENDS-FILE HISTORY-FILE TRANSACTIONAL SEED.
 *
 * <p>Two idempotent producers and TRANSACTIONAL transactional producers send unique values until
 * the stop file exists. A read_uncommitted and a read_committed consumer use manual assignment and
 * occasionally seek back. Two read_committed groups of two, one classic and one with the consumer
 * protocol (KIP-848), commit offsets. Every send, result and poll is a line in the history file
 * (`klamm_tests::history`). Progress is printed periodically: `ACKED n`, `COMMITTED n`
 * (transactions) and `POLLED uncommitted committed classic consumer`. After all producers stop
 * (`QUIET`), the ends file appears with each partition's end offset. Every kind of consumer reads
 * up to those offsets, and a final consumer reads everything from the beginning.
 */
public final class JavaHistory {
    private static final long TIMEOUT_MS = 150_000;
    private static final Map<String, Map<String, Object>> GROUPS = Map.of(
            "classic", Map.of("group.id", "classic", "heartbeat.interval.ms", 300, "session.timeout.ms", 10_000,
                    "partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"),
            "consumer", Map.of("group.id", "consumer", "group.protocol", "consumer"));

    private final String bootstrap;
    private final String topic;
    private final Path stop;
    private final History history;
    private final long seed;
    private final AtomicInteger acked = new AtomicInteger();
    private final AtomicInteger committed = new AtomicInteger();
    private int partitions;
    private volatile long[] ends;
    private volatile boolean done;

    private JavaHistory(String[] arguments) throws Exception {
        bootstrap = arguments[0];
        topic = arguments[1];
        stop = Path.of(arguments[2]);
        history = new History(Path.of(arguments[4]));
        seed = Long.parseLong(arguments[6]);
    }

    public static void main(String[] arguments) {
        Program.main("java-history", arguments, (bootstrap, unique) ->
                new JavaHistory(arguments).run(Path.of(arguments[3]), Integer.parseInt(arguments[5])));
    }

    private String run(Path endsFile, int transactional) throws Exception {
        try (KafkaConsumer<byte[], byte[]> metadataConsumer = new KafkaConsumer<>(Member.config(bootstrap))) {
            partitions = metadataConsumer.partitionsFor(topic, Duration.ofSeconds(30)).size();
        }
        List<Producer> producers = new ArrayList<>();
        for (int i = 0; i < 2 + transactional; i++) producers.add(new Producer(i, i >= 2));
        Consumer readUncommitted = new Consumer("uncommitted", "read_uncommitted", null);
        Consumer readCommitted = new Consumer("committed", "read_committed", null);
        List<Consumer> classic = List.of(new Consumer("classic0", "read_committed", "classic"), new Consumer("classic1", "read_committed", "classic"));
        List<Consumer> modern = List.of(new Consumer("consumer0", "read_committed", "consumer"), new Consumer("consumer1", "read_committed", "consumer"));
        List<Worker> allWorkers = new ArrayList<>(producers);
        allWorkers.addAll(List.of(readUncommitted, readCommitted));
        allWorkers.addAll(classic);
        allWorkers.addAll(modern);
        allWorkers.forEach(Thread::start);
        while (!Files.exists(stop)) {
            allWorkers.forEach(Worker::rethrow);
            System.out.println("ACKED " + acked);
            System.out.println("COMMITTED " + committed);
            System.out.printf("POLLED %d %d %d %d%n", readUncommitted.count, readCommitted.count, classic.get(0).count + classic.get(1).count,
                    modern.get(0).count + modern.get(1).count);
            Thread.sleep(100);
        }
        for (Producer producer : producers) {
            producer.join(TIMEOUT_MS);
            Records.check(!producer.isAlive(), "%s does not end", producer.getName());
        }
        allWorkers.forEach(Worker::rethrow);
        System.out.println("QUIET");
        await("the ends", () -> Files.exists(endsFile));
        ends = Files.readAllLines(endsFile).stream().mapToLong(Long::parseLong).toArray();
        Consumer last = new Consumer("last", "read_committed", null);
        last.last = true;
        allWorkers.add(last);
        last.start();
        for (List<Consumer> readers : List.of(List.of(readUncommitted), List.of(readCommitted), classic, modern, List.of(last))) {
            await("the end, by " + readers.get(0).getName(), () -> {
                allWorkers.forEach(Worker::rethrow);
                Set<Integer> reached = new HashSet<>();
                readers.forEach(reader -> reached.addAll(reader.reached));
                return reached.size() == partitions;
            });
        }
        done = true;
        for (Worker worker : allWorkers) {
            worker.join(Program.WAIT_MS);
            Records.check(!worker.isAlive(), "%s does not end", worker.getName());
            worker.rethrow();
        }
        history.close();
        return "acked=" + acked + " committed=" + committed;
    }

    private static void await(String what, java.util.function.BooleanSupplier condition) throws InterruptedException {
        long end = System.currentTimeMillis() + TIMEOUT_MS;
        while (!condition.getAsBoolean()) {
            Records.check(System.currentTimeMillis() < end, "waited in vain for %s", what);
            Thread.sleep(20);
        }
    }

    private String name(int partition) {
        return topic + "-" + partition;
    }

    /** The history file: one line per event, in the order this program observed them. */
    private static final class History {
        private final BufferedWriter out;

        History(Path path) throws Exception {
            out = Files.newBufferedWriter(path, StandardCharsets.US_ASCII);
        }

        /** Writes an event. `more` holds additional fields as raw JSON. */
        synchronized void write(String clientId, String action, String more) {
            try {
                out.write("{\"client\":\"" + clientId + "\",\"event\":\"" + action + "\"" + (more.isEmpty() ? "" : ",") + more + "}\n");
            } catch (java.io.IOException failure) {
                throw new IllegalStateException(failure);
            }
        }

        synchronized void close() throws Exception {
            out.close();
        }
    }

    private abstract class Worker extends Thread {
        final Random random;
        volatile Throwable error;

        Worker(String name) {
            super(name);
            setDaemon(true);
            random = new Random(seed * 31 + name.hashCode());
        }

        abstract void work() throws Exception;

        @Override
        public final void run() {
            try {
                work();
            } catch (Throwable failure) {
                failure.printStackTrace();
                error = failure;
            }
        }

        final void rethrow() {
            if (error != null) throw new IllegalStateException(getName(), error);
        }
    }

    /** A producer worker, which replaces its client after a fatal error. */
    private final class Producer extends Worker {
        private final boolean transactional;
        private final AtomicInteger inFlight = new AtomicInteger();
        private long nextValue;
        private int incarnation;
        private int transactions;
        private String clientId;
        private KafkaProducer<byte[], byte[]> producer;

        Producer(int index, boolean transactional) {
            super((transactional ? "t" : "p") + index);
            this.transactional = transactional;
            nextValue = (index + 1) * 1_000_000L;
        }

        @Override
        void work() throws Exception {
            while (!Files.exists(stop)) {
                open();
                try {
                    if (transactional) runTransactions();
                    else runIdempotent();
                    producer.close(Duration.ofSeconds(90));
                } catch (KafkaException failure) {
                    System.err.println(clientId + " ends: " + failure);
                    producer.close(Duration.ZERO);
                    Thread.sleep(100);
                }
            }
        }

        /** Starts a new incarnation of the producer. */
        private void open() {
            clientId = getName() + "." + ++incarnation;
            Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "client.id", clientId, "acks", "all",
                    "enable.idempotence", true, "linger.ms", 2, "delivery.timeout.ms", transactional ? 14_000 : 60_000,
                    "request.timeout.ms", 3_000, "retry.backoff.ms", 50, "retry.backoff.max.ms", 300));
            config.putAll(Map.of("reconnect.backoff.ms", 20, "reconnect.backoff.max.ms", 300, "metadata.max.age.ms", 5_000,
                    "max.block.ms", 60_000));
            if (transactional) config.putAll(Map.of("transactional.id", getName(), "transaction.timeout.ms", 15_000));
            producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
            history.write(clientId, "produce", "\"acks\":\"all\",\"idempotent\":true");
        }

        private void send(String transaction) {
            long value = nextValue++;
            int partition = random.nextInt(partitions);
            String sender = clientId;
            history.write(sender, "send", "\"value\":" + value + ",\"to\":\"" + name(partition) + "\""
                    + (transaction == null ? "" : ",\"transaction\":\"" + transaction + "\""));
            inFlight.incrementAndGet();
            byte[] bytes = Long.toString(value).getBytes(StandardCharsets.US_ASCII);
            producer.send(new ProducerRecord<>(topic, partition, null, bytes), (metadata, error) -> {
                inFlight.decrementAndGet();
                String outcome;
                if (error == null) {
                    acked.incrementAndGet();
                    outcome = "\"ok\",\"offset\":" + metadata.offset();
                } else {
                    // A record that was never sent, because its transaction had already failed, is
                    // definitely not in the log.
                    boolean isDefiniteFailure = error instanceof RecordTooLargeException || error instanceof TransactionAbortedException;
                    outcome = (isDefiniteFailure ? "\"failed\"" : "\"unknown\"") + ",\"why\":\"" + error.getClass().getSimpleName() + "\"";
                }
                history.write(sender, "sent", "\"value\":" + value + ",\"outcome\":" + outcome);
            });
        }

        private void runIdempotent() throws Exception {
            while (!Files.exists(stop)) {
                for (int i = 1 + random.nextInt(3); i > 0; i--) send(null);
                Thread.sleep(30);
                while (inFlight.get() > 300) Thread.sleep(5);
            }
            producer.flush();
        }

        private void runTransactions() throws Exception {
            retry(producer::initTransactions);
            while (!Files.exists(stop)) {
                String transaction = getName() + "/" + ++transactions;
                boolean commit = random.nextInt(4) > 0;
                producer.beginTransaction();
                try {
                    for (int i = 1 + random.nextInt(5); i > 0; i--) {
                        send(transaction);
                        Thread.sleep(random.nextInt(20));
                    }
                    end(transaction, commit);
                } catch (KafkaException failure) {
                    // If the abort succeeds, the transaction was not committed. Otherwise the abort
                    // throws again.
                    System.err.println(clientId + " aborts: " + failure);
                    end(transaction, false);
                }
                Thread.sleep(20);
            }
        }

        private void end(String transaction, boolean commit) throws Exception {
            String name = "\"transaction\":\"" + transaction + "\"";
            history.write(clientId, commit ? "commit" : "abort", name);
            retry(commit ? producer::commitTransaction : producer::abortTransaction);
            history.write(clientId, "ended", name + ",\"outcome\":\"" + (commit ? "committed" : "aborted") + "\"");
            if (commit) committed.incrementAndGet();
        }

        /** Retries a retriable call until it has a definite result. */
        private void retry(Runnable call) {
            long end = System.currentTimeMillis() + TIMEOUT_MS;
            while (true) {
                try {
                    call.run();
                    return;
                } catch (TimeoutException later) {
                    if (System.currentTimeMillis() > end) throw later;
                }
            }
        }
    }

    /**
     * A consumer, either in a group or standalone. A standalone consumer occasionally seeks back.
     */
    private final class Consumer extends Worker implements ConsumerRebalanceListener {
        private final String isolation;
        private final boolean member;
        private final String group;
        /**
         * Whether this is the final consumer, which reads from the beginning to the end offsets.
         */
        boolean last;
        volatile int count;
        /** The partitions whose end offset this consumer has reached. */
        final Set<Integer> reached = ConcurrentHashMap.newKeySet();
        private KafkaConsumer<byte[], byte[]> consumer;

        /** `group` is null for a consumer that assigns itself all partitions. */
        Consumer(String name, String isolation, String group) {
            super(name);
            this.isolation = isolation;
            this.group = group;
            member = group != null;
        }

        @Override
        void work() throws Exception {
            Map<String, Object> config = new HashMap<>(Member.config(bootstrap));
            config.putAll(Map.of("client.id", getName(), "isolation.level", isolation, "auto.offset.reset", "earliest",
                    "request.timeout.ms", 3_000, "retry.backoff.ms", 50, "retry.backoff.max.ms", 300, "reconnect.backoff.max.ms", 300,
                    "metadata.max.age.ms", 5_000, "default.api.timeout.ms", 20_000));
            if (member) config.putAll(GROUPS.get(group));
            try (KafkaConsumer<byte[], byte[]> opened = new KafkaConsumer<>(config)) {
                consumer = opened;
                history.write(getName(), "consume", "\"isolation\":\"" + isolation + "\"");
                begin();
                long lastSeek = System.nanoTime();
                long committed = lastSeek;
                while (!(last ? reached.size() == partitions : done)) {
                    poll();
                    look();
                    // The next owner resumes from the last successful commit (at-least-once).
                    if (member && System.nanoTime() - committed > 100_000_000L) {
                        committed = System.nanoTime();
                        consumer.commitAsync();
                    }
                    if (!member && !last && System.nanoTime() - lastSeek > 4_000_000_000L) {
                        lastSeek = System.nanoTime();
                        seekRandomly();
                    }
                }
                if (last) readAll();
            }
        }

        private void begin() {
            if (member) {
                consumer.subscribe(List.of(topic), this);
                return;
            }
            List<TopicPartition> all = new ArrayList<>();
            for (int p = 0; p < partitions; p++) all.add(new TopicPartition(topic, p));
            moved(all);
            consumer.assign(all);
            all.forEach(partition -> consumer.seek(partition, 0));
        }

        private void poll() {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(50));
            if (records.isEmpty()) return;
            Map<String, StringJoiner> lists = new LinkedHashMap<>();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                String value = new String(record.value(), StandardCharsets.US_ASCII);
                lists.computeIfAbsent(name(record.partition()), name -> new StringJoiner(",", "\"" + name + "\":[", "]"))
                        .add("[" + record.offset() + "," + value + "]");
            }
            history.write(getName(), "poll", "\"records\":{" + String.join(",", lists.values().stream().map(Object::toString).toList()) + "}");
            count += records.count();
        }

        /** Checks progress against the end offsets, once they are known. */
        private void look() {
            long[] to = ends;
            if (to == null) return;
            for (TopicPartition partition : consumer.assignment()) {
                try {
                    long position = consumer.position(partition, Duration.ofMillis(100));
                    if (position >= to[partition.partition()]) reached.add(partition.partition());
                } catch (TimeoutException later) {
                    // The position is not known yet.
                }
            }
        }

        private void seekRandomly() {
            List<TopicPartition> assigned = new ArrayList<>(consumer.assignment());
            TopicPartition partition = assigned.get(random.nextInt(assigned.size()));
            long position = consumer.position(partition, Duration.ofSeconds(60));
            moved(List.of(partition));
            consumer.seek(partition, new OffsetAndMetadata(Math.max(0, position - 1 - random.nextInt(200))));
        }

        private void readAll() {
            StringJoiner all = new StringJoiner(",", "\"ends\":{", "}");
            for (int p = 0; p < partitions; p++) all.add("\"" + name(p) + "\":" + ends[p]);
            history.write(getName(), "read-all", all.toString());
        }

        /** Records that the positions in these partitions were reset. */
        private void moved(Collection<TopicPartition> moved) {
            if (moved.isEmpty()) return;
            String[] names = moved.stream().map(partition -> "\"" + name(partition.partition()) + "\"").toArray(String[]::new);
            history.write(getName(), "move", "\"to\":[" + String.join(",", Arrays.asList(names)) + "]");
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            moved(assigned);
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            moved(revoked);
        }
    }
}
