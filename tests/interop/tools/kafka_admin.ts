/** Apache Kafka's command line tools and AdminClient against a cluster, in one JVM; they may be missing. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { javaProgram } from "../../../scripts/testing/java.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { startJsonLinesClient } from "../clients/json_lines_client.ts";

const here = fileURLToPath(new URL(".", import.meta.url));

/** The tools as their scripts in Kafka's bin directory are named. */
const mains = {
  "kafka-acls": "org.apache.kafka.tools.AclCommand",
  "kafka-delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
  "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
  "kafka-topics": "org.apache.kafka.tools.TopicCommand",
  "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
  "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
  "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
  "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
  "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
  "kafka-groups": "org.apache.kafka.tools.GroupsCommand",
  "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
  "kafka-features": "org.apache.kafka.tools.FeatureCommand",
  "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
  "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
  "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
  "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
  "kafka-verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
  "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
  "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
  "kafka-consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
  "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
  "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
  "kafka-share-consumer-perf-test": "org.apache.kafka.tools.ShareConsumerPerformance",
} as const;

export type ToolName = keyof typeof mains;

export interface Printed {
  readonly code: number;
  /** Both streams. */
  readonly printed: string;
}

export interface QuorumReplica {
  readonly id: number;
  readonly directoryId: string;
  readonly logEndOffset: number;
  readonly lastCaughtUpMs: number;
}

/** What the AdminClient does; refusals are errors that begin with the name of Kafka's exception. */
export interface KafkaAdminOperations {
  describeCluster(args: Record<never, never>): Promise<{
    clusterId: string;
    brokers: { id: number; rack: string | null; isFenced: boolean }[];
  }>;
  describeQuorum(args: Record<never, never>): Promise<{
    leaderId: number;
    leaderEpoch: number;
    highWatermark: number;
    voters: QuorumReplica[];
    observers: QuorumReplica[];
    nodes: number[];
  }>;
  createTopic(args: { topic: string; partitions: number; replicationFactor: number }): Promise<null>;
  describeTopic(args: { topic: string }): Promise<
    { leader: number; replicas: number[]; isr: number[]; elr: number[] | null }[]
  >;
  /** Null takes a move back. */
  reassign(args: { topic: string; partition: number; replicas: number[] | null }): Promise<null>;
  reassignments(args: Record<never, never>): Promise<
    Record<string, { replicas: number[]; adding: number[]; removing: number[] }>
  >;
  electLeaders(
    args: { topic: string; partition: number; type: "PREFERRED" | "UNCLEAN" },
  ): Promise<Record<string, string>>;
  replicaBytes(args: { topic: string; partition: number }): Promise<Record<string, number>>;
  setBrokerConfig(args: { broker: string; name: string; value: string }): Promise<null>;
  brokerConfig(args: { broker: string; name: string }): Promise<{ value: string | null; source: string }>;
  unregisterBroker(args: { broker: number }): Promise<null>;
}

export interface KafkaAdmin extends AsyncDisposable {
  readonly admin: KafkaAdminOperations;
  /** Runs a tool; the bootstrap servers are added to its words unless they name others. */
  run(name: ToolName, ...words: string[]): Promise<Printed>;
  /** The same, and fails unless it succeeds. */
  done(name: ToolName, ...words: string[]): Promise<string>;
}

/** Starts the JVM. The test must require `KAFKA_TOOLS`. */
export async function startKafkaAdmin(bootstrap: string): Promise<KafkaAdmin> {
  const tools = await kafkaTools();
  if (tools === null) throw new Error("Maven cannot resolve the Kafka tools");
  const words = await javaProgram(`${here}KafkaTools.java`, tools.classPath, 384);
  const client = await startJsonLinesClient("kafka-tools", "java", [...words, bootstrap]);
  const operations = client.admin as unknown as KafkaAdminOperations & {
    tool(args: { main: string; args: string[] }): Promise<Printed>;
  };
  const run = (name: ToolName, ...words: string[]) => {
    const servers = words.includes("--bootstrap-server") ? [] : ["--bootstrap-server", bootstrap];
    // In this one they are an option of each of its commands.
    const args = name === "kafka-cluster" ? [...words, ...servers] : [...servers, ...words];
    return operations.tool({ main: mains[name], args });
  };
  return {
    admin: operations,
    run,
    async done(name, ...words) {
      const { code, printed } = await run(name, ...words);
      assert.equal(code, 0, `${name} ${words.join(" ")}:\n${printed}`);
      return printed;
    },
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}
