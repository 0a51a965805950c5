import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A continuous load from the Java client. ../load_client.ts describes the commands on standard input. */
public class Load {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** Without a fixed rate, the producer waits for consumers that are this many records behind. */
    private static final int MAX_LAG = 20_000;
    private static final int DOCUMENTS = 20_000;
    private static final Duration POLL = Duration.ofMillis(200);

    public static void main(String[] args) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        Load load = null;
        for (String line; (line = lines.readLine()) != null;) {
            JsonNode request = JSON.readTree(line);
            Object response = Map.of();
            try {
                switch (request.get("command").asText()) {
                    case "start" -> (load = new Load(request)).start();
                    case "sample" -> response = load.sample();
                    case "stop" -> load.stop();
                    case "configure" -> configure(request);
                    default -> throw new IllegalArgumentException(line);
                }
            } catch (Exception error) {
                response = Map.of("error", error.toString());
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    /** Sets cluster-wide broker configs, and waits until every broker reports them. */
    private static void configure(JsonNode request) throws Exception {
        Map<String, Object> wanted = configs(request.get("brokerConfigs"));
        List<AlterConfigOp> changes = new ArrayList<>();
        wanted.forEach((name, value) ->
            changes.add(new AlterConfigOp(new ConfigEntry(name, (String) value), AlterConfigOp.OpType.SET)));
        try (Admin admin = Admin.create(configs(request.get("connection")))) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), changes)).all().get();
            for (var node : admin.describeCluster().nodes().get()) {
                var broker = new ConfigResource(ConfigResource.Type.BROKER, node.idString());
                while (true) {
                    var found = admin.describeConfigs(List.of(broker)).all().get().get(broker);
                    if (wanted.keySet().stream().allMatch(name -> wanted.get(name).equals(found.get(name).value()))) break;
                    Thread.sleep(100);
                }
            }
        }
    }

    private static Map<String, Object> configs(JsonNode... objects) {
        Map<String, Object> all = new HashMap<>();
        for (JsonNode object : objects) {
            object.fieldNames().forEachRemaining(name -> all.put(name, object.get(name).asText()));
        }
        return all;
    }

    private final JsonNode spec;
    private final String topic;
    private final int rate;
    private final byte[] payload;
    private final List<byte[]> documents = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(0);
    private final KafkaProducer<byte[], byte[]> producer;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong produced = new AtomicLong();
    private final List<AtomicLong> consumed = new ArrayList<>();
    private final AtomicLong backlogRead = new AtomicLong();
    private final Recorder latencyMicros = new Recorder(3);
    private volatile boolean isRunning = true;
    private volatile Exception failure;
    private final Callback onAcknowledged = (metadata, error) -> {
        if (error == null) produced.incrementAndGet();
        else failure = error;
    };

    private Load(JsonNode spec) {
        this.spec = spec;
        topic = spec.get("topic").asText();
        rate = spec.path("recordsPerSecond").asInt();
        payload = new byte[spec.get("recordBytes").asInt()];
        while (spec.path("isKeyedJson").asBoolean() && documents.size() < DOCUMENTS) documents.add(order());
        var configs = configs(spec.get("connection"), spec.path("producerConfigs"));
        producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private void start() {
        for (long left = spec.get("prefillRecords").asLong(); left > 0; left--) send(0);
        producer.flush();
        produced.set(0);
        for (int left = spec.path("consumers").asInt(); left > 0; left--) {
            var consumer = consumer();
            AtomicLong count = new AtomicLong();
            consumed.add(count);
            spawn(() -> follow(consumer, count));
        }
        if (spec.has("backlogRecords")) spawn(() -> readBacklog(consumer(), spec.get("backlogRecords").asLong()));
        spawn(this::produce);
    }

    private void spawn(Runnable work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (RuntimeException error) {
                failure = error;
            }
        });
        threads.add(thread);
        thread.start();
    }

    private void produce() {
        long start = System.nanoTime();
        for (long sent = 0; isRunning; sent++) {
            long due = 0;
            if (rate > 0) {
                due = start + (long) (sent * 1e9 / rate);
                for (long ahead; (ahead = due - System.nanoTime()) > 0;) LockSupport.parkNanos(ahead);
            } else {
                while (isRunning && lag(sent) > MAX_LAG) LockSupport.parkNanos(1_000_000);
            }
            send(due);
        }
    }

    private long lag(long end) {
        long lag = 0;
        for (AtomicLong count : consumed) lag = Math.max(lag, end - count.get());
        return lag;
    }

    /** A record carries the time at which it was due, so that a stalled broker cannot hide the records that it delays. */
    private void send(long due) {
        if (documents.isEmpty()) {
            // The same payload as in kafka-producer-perf-test, at the same cost.
            for (int i = 0; i < payload.length; i++) payload[i] = (byte) (random.nextInt(26) + 65);
            ByteBuffer.wrap(payload).putLong(due);
            producer.send(new ProducerRecord<>(topic, payload), onAcknowledged);
        } else {
            byte[] key = ("customer-" + random.nextInt(1_000_000)).getBytes();
            producer.send(new ProducerRecord<>(topic, key, documents.get(random.nextInt(DOCUMENTS))), onAcknowledged);
        }
    }

    private byte[] order() {
        StringBuilder text = new StringBuilder("{\"id\":" + random.nextLong(1L << 48) + ",\"items\":[");
        while (text.length() < payload.length - 120) {
            text.append("{\"sku\":\"SKU-" + random.nextInt(100_000) + "\",\"quantity\":" + random.nextInt(1, 10)
                + ",\"priceCents\":" + random.nextInt(20_000) + ",\"currency\":\"EUR\"},");
        }
        text.setLength(text.length() - 1);
        text.append("],\"note\":\"");
        while (text.length() < payload.length - 2) text.append((char) (random.nextInt(26) + 97));
        return text.append("\"}").toString().getBytes();
    }

    /** Returns a consumer at the end of all partitions. It fails if retention deletes a record that it has not read. */
    private KafkaConsumer<byte[], byte[]> consumer() {
        var configs = configs(spec.get("connection"));
        configs.put("auto.offset.reset", "none");
        var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        var partitions = consumer.partitionsFor(topic).stream().map(one -> new TopicPartition(topic, one.partition())).toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);
        return consumer;
    }

    private void follow(KafkaConsumer<byte[], byte[]> consumer, AtomicLong count) {
        try (consumer) {
            while (isRunning) {
                var records = consumer.poll(POLL);
                count.addAndGet(records.count());
                if (rate == 0) continue;
                for (var record : records) {
                    latencyMicros.recordValue((System.nanoTime() - ByteBuffer.wrap(record.value()).getLong()) / 1000);
                }
            }
        }
    }

    /** Reads the last `depth` records of each partition repeatedly. */
    private void readBacklog(KafkaConsumer<byte[], byte[]> consumer, long depth) {
        try (consumer) {
            while (isRunning) {
                var ends = consumer.endOffsets(consumer.assignment());
                ends.forEach((partition, end) -> consumer.seek(partition, Math.max(0, end - depth)));
                // A fetch that is in flight at the end of the log would delay the next pass by fetch.max.wait.ms.
                long target = backlogRead.get() + depth * ends.size() * 9 / 10;
                while (isRunning && backlogRead.get() < target) backlogRead.addAndGet(consumer.poll(POLL).count());
            }
        }
    }

    private Map<String, Object> sample() throws Exception {
        if (failure != null) throw failure;
        Histogram latency = latencyMicros.getIntervalHistogram();
        return Map.of(
            "producedRecords", produced.get(),
            "backlogRecords", backlogRead.get(),
            "consumerLag", lag(produced.get()),
            "p50Ms", latency.getValueAtPercentile(50) / 1000.0,
            "p99Ms", latency.getValueAtPercentile(99) / 1000.0);
    }

    private void stop() throws Exception {
        isRunning = false;
        for (Thread thread : threads) thread.join();
        producer.close();
        if (failure != null) throw failure;
    }
}
