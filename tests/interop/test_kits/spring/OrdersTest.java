import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** One application context with default client configs. The manual's extension resets the broker before each test. */
@SpringBootTest(properties = "logging.level.root=error")
@ExtendWith(Sluice.class)
@TestMethodOrder(MethodOrderer.Random.class)
class OrdersTest {
    static final List<String> RECEIVED = new CopyOnWriteArrayList<>();

    @Configuration
    @ImportAutoConfiguration(KafkaAutoConfiguration.class)
    static class Application {
        @Bean
        NewTopic orders() {
            return TopicBuilder.name("orders").partitions(3).build();
        }

        @Bean
        NewTopic prices() {
            return TopicBuilder.name("prices").compact().build();
        }

        @KafkaListener(groupId = "billing", topics = {"orders", "prices"})
        void receive(String value) {
            RECEIVED.add(value);
            if (RECEIVED.equals(List.of("fails once"))) throw new IllegalStateException(value);
        }
    }

    @Autowired
    KafkaTemplate<String, String> kafka;

    @DynamicPropertySource
    static void useSluice(DynamicPropertyRegistry properties) {
        properties.add("spring.kafka.bootstrap-servers", () -> Sluice.BOOTSTRAP);
    }

    /** With auto.offset.reset=latest, a new listener skips records until it has its positions, which it commits. */
    @BeforeAll
    static void awaitListener(@Autowired KafkaTemplate<String, String> kafka) throws Exception {
        Sluice.run("group", "wait", "billing", "--members", "1");
        await().atMost(Duration.ofMinutes(1)).until(() ->
            Sluice.run("group", "describe", "billing", "-o", "json").split("\"committedOffset\": ?0").length == 5);
    }

    @BeforeEach
    void startsEmpty() throws Exception {
        RECEIVED.clear();
        assertEquals("", Sluice.run("consume", "orders", "prices", "--exit"));
    }

    void assertReceived(String... values) throws Exception {
        Sluice.run("group", "wait", "billing", "--lag", "0", "--topic", "orders", "--topic", "prices");
        assertEquals(List.of(values), RECEIVED.stream().sorted().toList());
    }

    @Test
    void receivesAnOrder() throws Exception {
        kafka.send("orders", "tea").get();
        assertReceived("tea");
    }

    @Test
    void receivesFromAllPartitions() throws Exception {
        for (int partition = 0; partition < 3; partition++) kafka.send("orders", partition, null, "" + partition).get();
        assertReceived("0", "1", "2");
    }

    @Test
    void receivesFromACompactedTopic() throws Exception {
        kafka.send("prices", "tea", "3").get();
        assertReceived("3");
    }

    @Test
    void retriesAFailedListener() throws Exception {
        kafka.send("orders", "fails once").get();
        assertReceived("fails once", "fails once");
    }

    @Test
    void storesARetriedOrderOnce() throws Exception {
        Sluice.run("fault", "add", "produce", "--error", "NOT_ENOUGH_REPLICAS", "--count", "2");
        kafka.send("orders", "milk").get();
        assertReceived("milk");
    }

    @Test
    void storesAnOrderOnceAfterALostResponse() throws Exception {
        Sluice.run("fault", "add", "produce", "--lose-response", "--count", "1");
        kafka.send("orders", "bread").get();
        assertReceived("bread");
    }

    @Test
    void leavesAFaultRuleBehind() throws Exception {
        Sluice.run("fault", "add", "produce", "--error", "INVALID_RECORD");
        assertThrows(Exception.class, () -> kafka.send("orders", "salt").get());
        assertReceived();
    }

    @Test
    void leavesUnreadOrdersBehind() throws Exception {
        Sluice.run("fault", "add", "fetch", "--error", "NOT_LEADER_OR_FOLLOWER");
        for (int partition = 0; partition < 3; partition++) kafka.send("orders", partition, null, "unread").get();
        assertEquals(List.of(), RECEIVED);
    }
}
