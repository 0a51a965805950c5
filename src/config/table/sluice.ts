/** Configs that Apache Kafka does not have. */

import { boolean, choice, double, int, list, long, text } from "../definition.ts";
import { coreCount } from "../rules.ts";

export const sluiceConfigs = {
  "http.listen": text(
    "The host:port of the HTTP server with health, metrics, REST and dashboard, or off.",
    "127.0.0.1:8080",
    { acts: true, own: true },
  ),
  "cluster.join": list(
    "The addresses of live nodes of the cluster that this node joins on its first start, as host:port.",
    [],
    { acts: true, own: true },
  ),
  "cluster.id": text(
    "The id of the cluster that this node founds; unless set, it follows from controller.quorum.voters or is random.",
    null,
    { acts: true, own: true },
  ),
  "controller.listen": text(
    "The host:port where other nodes reach this node's controller, when listeners does not say it; unless set, the host of the first listener and a free port that is kept.",
    null,
    { acts: true, own: true },
  ),
  "rebalance.mode": choice(
    "When the cluster balances replicas automatically: never (off), after a broker has joined or left for good (join), or always.",
    "join",
    { choices: ["off", "join", "always"], update: "cluster-wide", acts: true, own: true },
  ),
  "rebalance.delay.ms": long(
    "How long the set of brokers must be unchanged before replicas are balanced automatically.",
    10_000,
    { min: 0, acts: true, own: true },
  ),
  "rebalance.max.concurrent.moves": int(
    "How many partitions automatic balancing moves at the same time.",
    20,
    { min: 1, acts: true, own: true },
  ),
  "rebalance.throttle.bytes.per.second": long(
    "How many bytes a second a broker fetches for new replicas; -1 sets no limit.",
    52_428_800,
    { min: 1, orElse: -1, update: "cluster-wide", acts: true, own: true },
  ),
  "controller.seat.timeout.ms": long(
    "How long a controller may be silent before another node replaces it as a voter, where controllers become voters automatically; 0 means for ever.",
    600_000,
    { min: 0, acts: true, own: true },
  ),
  "log.dir.slow.ms": long(
    "How long a sync of a log directory may take before replicas on other brokers lead instead; 0 means for ever.",
    5_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "log.scrub.interval.ms": long(
    "The time in which all closed segments are read and verified once, in the background; 0 means never.",
    14 * 24 * 3_600_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "leader.rebalance.delay.ms": long(
    "How long after preferred replicas are back in sync they lead again, if auto.leader.rebalance.enable is set.",
    10_000,
    { min: 0, acts: true, own: true },
  ),
  "gossip.enable": boolean(
    "Whether nodes monitor each other over UDP, on the port numbers of the listeners between brokers, so that one that freezes or loses its network is replaced in about a second.",
    true,
    { acts: true, own: true },
  ),
  "broker.cores": text(
    "How many brokers `sluice broker` runs on this machine, each in a process of its own, or all for one a processor. Internal topics then have one replica a machine.",
    "1",
    { rule: coreCount, acts: true, own: true },
  ),
  "ephemeral": boolean("Whether the data is in a temporary directory that is removed at exit.", false, {
    acts: true,
    own: true,
  }),
  "logging.level": choice("The least severe messages that are written.", "info", {
    choices: ["trace", "debug", "info", "warning", "error"],
    acts: true,
    own: true,
  }),
  "logging.format": choice("Whether messages are written as text or as JSON, one object a line.", "text", {
    choices: ["text", "json"],
    acts: true,
    own: true,
  }),
  "log.reserved.disk.bytes": long(
    "How much free space of each log directory's disk is reserved, but at most a twentieth of the disk; below it producers are refused. 0 for none.",
    67_108_864,
    { min: 0, update: "cluster-wide", own: true, acts: true },
  ),
  "queued.max.response.bytes": long(
    "How many bytes of responses may wait for clients that do not read them; beyond it the longest waiting connections are closed. -1 sets no limit.",
    -1,
    { min: 0, orElse: -1, own: true, acts: true },
  ),
  "log.close.timeout.ms": long(
    "How long a stopping broker syncs its logs; the rest is recovered at the next start.",
    25_000,
    { min: 0, own: true, acts: true },
  ),
  "log.max.decompressed.batch.bytes": int(
    "The most that a record batch may take without compression; producers are told to send fewer records at once.",
    67_108_864,
    { min: 1, max: 268_435_456, update: "cluster-wide", own: true, acts: true },
  ),
  "log.retention.disk.percent": double(
    "How much of the disk, in percent, the partitions of this broker may fill together; -1 sets no limit.",
    -1,
    { min: 0, max: 100, orElse: -1, update: "cluster-wide", own: true, acts: true },
  ),
  "stream.deploy.enable": boolean(
    "Whether this broker runs the stream programs that are deployed to its cluster: code of users, on this machine.",
    false,
    { acts: true, own: true },
  ),
  "stream.deploy.max.memory.bytes": long(
    "How much memory the process of a deployed program may take before it is ended.",
    1_073_741_824,
    { min: 134_217_728, acts: true, own: true },
  ),
  "stream.deploy.max.busy.ms": long(
    "How much processor time a deployed program may take without giving others a turn before it is ended.",
    10_000,
    { min: 1_000, acts: true, own: true },
  ),
} as const;
