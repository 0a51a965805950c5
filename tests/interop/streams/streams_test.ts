/**
 * A word count of Kafka Streams with exactly_once_v2, whose brokers and instances are killed with -9 while it counts:
 * each word must be counted from 1 to its number, without a gap and without a repetition.
 */

import { createTopics } from "../../../src/client/admin/topics.ts";
import { startCluster } from "../../harness/broker.ts";
import { requires } from "../../harness/requires.ts";
import { assertCounts, compiled, Instances, KAFKA_STREAMS, Writer } from "./word_count.ts";

const ROUNDS = 2;

requires(KAFKA_STREAMS).test({
  name:
    "streams: a Kafka Streams application with exactly_once_v2 counts every word once, although processes are killed",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const classPath = await compiled();
    await using nodes = await startCluster({
      configs: {
        "default.replication.factor": "3",
        "group.min.session.timeout.ms": "1000",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
        "offsets.topic.num.partitions": "4",
        "transaction.state.log.num.partitions": "4",
      },
    });
    const configs = [["min.insync.replicas", "2"]] as const;
    await createTopics(
      nodes.client(),
      ["lines", "counts"].map((name) => ({ name, partitions: 2, replicationFactor: 3, configs })),
    );
    const instances = new Instances(classPath, nodes.bootstrap, "classic");
    try {
      const writer = new Writer(nodes.client());
      instances.start();
      instances.start();
      await new Promise((resolve) => setTimeout(resolve, 4_000));
      for (let round = 1; round <= ROUNDS; round++) {
        await nodes.kill(round);
        await new Promise((resolve) => setTimeout(resolve, 700));
        await instances.killOldest();
        instances.start();
        await nodes.start(round);
        await new Promise((resolve) => setTimeout(resolve, 1_500));
      }
      await writer.stop();
      await assertCounts(nodes.bootstrap, writer.expected);
    } finally {
      await instances.killAll();
    }
  },
});
