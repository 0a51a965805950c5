import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A worker on Kafka's share consumer; see kills_test.ts. */
public class Worker {
    public static void main(String[] args) throws Exception {
        Map<String, Object> configs =
            Map.of("bootstrap.servers", args[0], "group.id", args[1], "share.acknowledgement.mode", "explicit");
        try (var consumer = new KafkaShareConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[2]));
            while (true) {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    Thread.sleep(2);
                    if (record.value().endsWith("7") && record.deliveryCount().orElseThrow() == 1) {
                        consumer.acknowledge(record, AcknowledgeType.RELEASE);
                    } else {
                        System.out.println(record.value());
                        consumer.acknowledge(record, AcknowledgeType.ACCEPT);
                    }
                }
                consumer.commitSync();
            }
        }
    }
}
