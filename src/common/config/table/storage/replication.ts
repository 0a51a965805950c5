/** The broker configs for replication, leader election, and broker registration and heartbeats. */

import { boolean, int, long, text } from "../../definition.ts";
import { aboveZero } from "../../changes/rules.ts";

export const replicationConfigs = {
  "num.replica.fetchers": int("How many connections a broker uses to fetch from each other broker.", 1, {
    min: 1,
    update: "cluster-wide",
    acts: true,
  }),
  "replica.fetch.backoff.ms": int("How long a follower waits after a failed fetch.", 1000, {
    min: 0,
    acts: true,
  }),
  "replica.fetch.max.bytes": int(
    "How many bytes of one partition a follower asks for at a time.",
    1_048_576,
    { min: 0, acts: true },
  ),
  "replica.fetch.min.bytes": int(
    "The minimum bytes that a leader waits for before it responds to a follower.",
    1,
    {
      acts: true,
    },
  ),
  "replica.fetch.response.max.bytes": int(
    "The maximum bytes in one response to a follower.",
    10_485_760,
    { min: 0, acts: true },
  ),
  "replica.fetch.wait.max.ms": int("How long a leader lets a follower's fetch wait for new records.", 500, {
    differs:
      "If it is not set, the wait at a leader with replica.forwarding.enable grows to 7.5 s while nothing changes. New records end the wait.",
    acts: true,
  }),
  "replica.forwarding.enable": boolean(
    "Whether leaders send new batches to followers that are in sync without waiting for a fetch. Both brokers need it.",
    true,
    { own: true, acts: true },
  ),
  "replica.high.watermark.checkpoint.interval.ms": long(
    "How often the high watermarks are checkpointed.",
    5000,
    {
      acts: true,
    },
  ),
  "replica.lag.time.max.ms": long(
    "How long a follower may fail to catch up before it leaves the in-sync replicas.",
    30_000,
    { rule: aboveZero, acts: true },
  ),
  "replica.selector.class": text(
    "The class that chooses the replica for a consumer. " +
      "org.apache.kafka.common.replica.RackAwareReplicaSelector sends consumers to a replica in their " +
      "rack (KIP-392); with any other value, only leaders serve consumers.",
    null,
    { acts: true },
  ),
  "replica.socket.receive.buffer.bytes": int(
    "The operating system's receive buffer of a replication connection.",
    65_536,
  ),
  "replica.socket.timeout.ms": int("The longest time that a replication connection may be silent.", 30_000, {
    acts: true,
    differs:
      "Sluice first replaces a silent connection after a third of broker.session.timeout.ms, and then doubles that time.",
  }),
  "auto.leader.rebalance.enable": boolean(
    "Whether preferred replicas become leaders again automatically.",
    true,
    {
      acts: true,
      differs: "Sluice also does this soon after preferred replicas return; see leader.rebalance.delay.ms.",
    },
  ),
  "leader.imbalance.check.interval.seconds": long(
    "How often the broker checks whether the preferred replicas are the leaders.",
    300,
    { min: 1, acts: true },
  ),
  "unclean.leader.election.enable": boolean(
    "Whether an out-of-sync replica may become leader when no other is left, which can lose records.",
    false,
    { update: "cluster-only", acts: true },
  ),
  "unclean.leader.election.interval.ms": long(
    "How often an unclean election is attempted for partitions without a leader.",
    300_000,
    { min: 1, internal: true, acts: true },
  ),
  "controlled.shutdown.enable": boolean(
    "Whether a broker moves its leaderships to other brokers before it stops.",
    true,
  ),
  "broker.heartbeat.interval.ms": int("How often a broker sends heartbeats to the controller.", 2000, {
    acts: true,
  }),
  "broker.session.timeout.ms": int(
    "How long the controller waits for a heartbeat before it fences a broker.",
    9000,
    { acts: true },
  ),
  "initial.broker.registration.timeout.ms": int(
    "How long a starting broker tries to register with the controller.",
    60_000,
  ),
  "controller.socket.timeout.ms": int("How long a request from the controller to a broker may take.", 30_000),
  "follower.fetch.last.tiered.offset.enable": boolean(
    "Whether a new follower starts at the last offset in tiered storage instead of copying everything.",
    false,
    { update: "cluster-wide" },
  ),
} as const;
