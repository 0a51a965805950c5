/** The identity of a node, and its broker's settings for topics, fetches and producers. */

import { boolean, int, list, securityClass, text } from "../definition.ts";
import { noneEmpty } from "../changes/rules.ts";

export const nodeConfigs = {
  "node.id": int("The id of this node, unique in its cluster.", 1, {
    min: 0,
    acts: true,
    kafkaDefault: null,
    differs: "Kafka has no default.",
  }),
  "broker.id": int("The old name of node.id; if both are set, they must be equal.", -1, { acts: true }),
  "broker.rack": text("The rack of this node; replicas of a partition are spread over racks.", null, {
    acts: true,
  }),
  "process.roles": list("The roles of this process: broker, controller or both.", ["broker", "controller"], {
    choices: ["broker", "controller"],
    rule: noneEmpty,
    acts: true,
    kafkaDefault: null,
    differs: "Kafka has no default.",
  }),
  "auto.create.topics.enable": boolean(
    "Whether a missing topic is created automatically when a client requests it.",
    true,
    { acts: true },
  ),
  "delete.topic.enable": boolean("Whether topics may be deleted.", true, { acts: true }),
  "num.partitions": int("The default number of partitions of a topic.", 1, { min: 1, acts: true }),
  "default.replication.factor": int("The default number of replicas of a topic.", 1, {
    acts: true,
    differs: "With default.replication.automatic, the default is the number of machines, up to 3.",
  }),
  "default.replication.automatic": boolean(
    "Whether a topic without a named replication factor gets one replica per machine, up to 3, also as the " +
      "cluster grows, and whether min.insync.replicas defaults to 2 for a topic with 3 or more replicas. " +
      "The default is true in a new cluster, and false in one that Kafka or an earlier release has formed.",
    false,
    { update: "cluster-only", acts: true, own: true },
  ),
  "min.insync.replicas": int(
    "The minimum number of in-sync replicas for a write with acks=all to succeed.",
    1,
    {
      min: 1,
      update: "cluster-wide",
      acts: true,
      differs: "With default.replication.automatic, the default is 2 for a topic with 3 or more replicas.",
    },
  ),
  "fetch.max.bytes": int("The maximum bytes of records in one Fetch response.", 57_671_680, {
    min: 1024,
    acts: true,
  }),
  "max.incremental.fetch.session.cache.slots": int(
    "How many incremental fetch sessions the broker keeps.",
    1000,
    { min: 0, acts: true },
  ),
  "fetch.purgatory.purge.interval.requests": int(
    "The purge interval of the fetch purgatory, in requests.",
    1000,
  ),
  "producer.purgatory.purge.interval.requests": int(
    "The purge interval of the produce purgatory, in requests.",
    1000,
  ),
  "delete.records.purgatory.purge.interval.requests": int(
    "The purge interval of the DeleteRecords purgatory, in requests.",
    1,
  ),
  "share.fetch.purgatory.purge.interval.requests": int(
    "The purge interval of the share fetch purgatory, in requests.",
    1000,
  ),
  "producer.id.expiration.ms": int(
    "How long the state of an inactive idempotent producer is kept.",
    86_400_000,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "producer.id.expiration.check.interval.ms": int(
    "How often the broker checks for expired producer ids.",
    600_000,
    {
      min: 1,
      internal: true,
      acts: true,
    },
  ),
  "create.topic.policy.class.name": securityClass("A Java class that approves new topics.", {
    instead: "set a topic policy with topic.policy.PREFIX (sluice help teams)",
  }),
  "alter.config.policy.class.name": securityClass("A Java class that approves config changes.", {
    instead:
      "set a topic policy with topic.policy.PREFIX (sluice help teams), and guard other configs with ACLs",
  }),
  "config.providers": list(
    "The providers of variables in the config file, such as ${env:NAME}.",
    [],
    {
      update: "cluster-wide",
      acts: true,
      differs: "Only Kafka's built-in providers for the environment, files and directories are " +
        "supported; Sluice does not run Java.",
    },
  ),
} as const;
