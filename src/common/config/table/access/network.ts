/** The broker configs for listeners, connections, sockets and requests. */

import { boolean, choice, int, INT_MAX, list, long, LONG_MAX, text } from "../../definition.ts";
import { atLeastOne, countsOfHosts, protocolMap } from "../../changes/rules.ts";

export const networkConfigs = {
  "listeners": list("The addresses that clients connect to, as NAME://host:port; port 0 picks a free port.", [
    "PLAINTEXT://127.0.0.1:9092",
  ], {
    update: "per-broker",
    acts: true,
    kafkaDefault: "PLAINTEXT://:9092",
    differs: "Kafka listens on all interfaces by default; Sluice listens only on loopback.",
  }),
  "advertised.listeners": list(
    "The addresses advertised to clients. Default: the address that they connected to.",
    null,
    {
      update: "per-broker",
      acts: true,
      differs: "Kafka 4.4 refuses to change it while a broker runs.",
    },
  ),
  "listener.security.protocol.map": text(
    "The security protocol of each listener name.",
    "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
    { update: "per-broker", rule: protocolMap, acts: true },
  ),
  "inter.broker.listener.name": text("The listener used between brokers.", null, {
    acts: true,
  }),
  "early.start.listeners": list("The listeners that accept connections before authorization is ready.", null),
  "security.inter.broker.protocol": choice(
    "The security protocol among brokers when inter.broker.listener.name is not set.",
    "PLAINTEXT",
    { choices: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"], acts: true },
  ),
  "socket.request.max.bytes": int(
    "The largest request that is accepted; a larger one closes the connection.",
    104_857_600,
    { min: 1, acts: true },
  ),
  "socket.listen.backlog.size": int("How many connections may wait to be accepted.", 50, { min: 1 }),
  "socket.receive.buffer.bytes": int(
    "The socket receive buffer size; -1 uses the operating system's default.",
    102_400,
  ),
  "socket.send.buffer.bytes": int(
    "The socket send buffer size; -1 uses the operating system's default.",
    102_400,
  ),
  "socket.connection.setup.timeout.ms": long("The timeout for connections that the broker opens.", 10_000),
  "socket.connection.setup.timeout.max.ms": long(
    "The maximum connection timeout after several failed attempts.",
    30_000,
  ),
  "max.connections": int("How many connections the broker accepts at the same time.", INT_MAX, {
    min: 0,
    rule: atLeastOne,
    update: "cluster-wide",
    acts: true,
  }),
  "max.connections.per.ip": int("How many connections one address may have at the same time.", INT_MAX, {
    min: 0,
    update: "cluster-wide",
    acts: true,
  }),
  "max.connections.per.ip.overrides": text(
    "Per-address overrides of the connection limit, as host:count pairs.",
    "",
    {
      update: "cluster-wide",
      rule: countsOfHosts,
      acts: true,
    },
  ),
  "max.connection.creation.rate": int(
    "The maximum rate of new connections per second; further connections wait. Can be set per listener.",
    INT_MAX,
    { min: 0, rule: atLeastOne, update: "cluster-wide", acts: true },
  ),
  "connections.max.idle.ms": long("The idle timeout of connections.", 600_000, { acts: true }),
  "connection.failed.authentication.delay.ms": int(
    "The delay of the response to a failed authentication.",
    100,
    {
      min: 0,
      acts: true,
    },
  ),
  "queued.max.requests": int(
    "How many requests may wait before the broker stops reading from connections.",
    500,
    { min: 1 },
  ),
  "queued.max.request.bytes": long(
    "The total bytes allowed for large requests that are being received; further requests wait. -1 sets " +
      "no limit.",
    134_217_728,
    {
      acts: true,
      kafkaDefault: "-1",
      differs:
        "Kafka has no limit by default, so clients that stall in large requests can exhaust its memory.",
    },
  ),
  "num.network.threads": int(
    "The number of network threads; Sluice has one event loop and ignores the value.",
    3,
    { min: 1, update: "cluster-wide" },
  ),
  "num.io.threads": int(
    "How many threads serve requests; Sluice has one event loop and ignores the value.",
    8,
    { min: 1, update: "cluster-wide" },
  ),
  "background.threads": int(
    "How many threads do housekeeping; Sluice has one event loop and ignores the value.",
    10,
    { min: 1, update: "cluster-wide" },
  ),
  "request.timeout.ms": int("The timeout of requests that the broker sends.", 30_000, { acts: true }),
  "max.request.partition.size.limit": int(
    "The maximum number of partitions in one DescribeTopicPartitions response.",
    2000,
    { min: 1, acts: true },
  ),
  "unstable.api.versions.enable": boolean("Whether unstable API versions are advertised.", false, {
    internal: true,
  }),
  "unstable.feature.versions.enable": boolean("Whether unstable feature levels are advertised.", false, {
    internal: true,
  }),
  "server.max.startup.time.ms": long("The timeout for the startup of the node.", LONG_MAX, {
    min: 0,
    internal: true,
  }),
} as const;
