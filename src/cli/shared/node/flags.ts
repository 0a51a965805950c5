/** The flags of a node. */

import type { ValuesOf } from "../../command.ts";
import {
  address,
  choice,
  integer,
  message,
  multiple,
  option,
  optional,
  pair,
  string,
  toggle,
} from "../values/options.ts";

export const nodeFlags = {
  config: optional(option("--config", string({ metavar: "FILE" }), {
    description: message`Read configs from a YAML file, or from one in Kafka's .properties format.`,
  })),
  set: multiple(option("--set", pair, {
    description: message`Set a config by its Kafka name, such as log.segment.bytes=10MiB. May be repeated.`,
  })),
  nodeId: optional(option("--node-id", integer({ metavar: "N", min: 0 }), {
    description: message`The id of this node, unique in its cluster (default: 1, or a free id with --join).`,
  })),
  listen: optional(option("--listen", address, {
    description:
      message`The address to listen on for clients (default: 127.0.0.1:9092). Without a host, it accepts IPv4 and IPv6 on all interfaces. Port 0 picks a free port.`,
  })),
  advertise: optional(option("--advertise", address, {
    description:
      message`The address advertised to clients and other nodes (default: the address that they connected to).`,
  })),
  tls: optional(option("--tls", string({ metavar: "FILE" }), {
    description:
      message`Use TLS with clients and other nodes. The file contains this node's key, its certificate and the CA certificate, as "sluice certificate" writes it.`,
  })),
  users: optional(option("--users", string({ metavar: "FILE" }), {
    description:
      message`Require authentication from clients, other nodes and HTTP users. The file lists the initial users of a new cluster, one NAME:PASSWORD per line; nodes authenticate as the first user.`,
  })),
  controllerListen: optional(option("--controller-listen", address, {
    description:
      message`The address of this node's controller (default: the host of --listen and a free port, which is reused on restart).`,
  })),
  join: optional(option("--join", string({ metavar: "HOST:PORT,..." }), {
    description:
      message`With an empty data directory, join the cluster of any of these nodes. It provides the cluster id, the controllers and a free node id.`,
  })),
  controllers: optional(option("--controllers", string({ metavar: "ID@HOST:PORT,..." }), {
    description:
      message`The controllers of a new cluster. Use the same list on every node; a node that is not listed is only a broker.`,
  })),
  dataDir: optional(option("--data-dir", string({ metavar: "DIR" }), {
    description: message`The data directory (default: ./sluice-data); created on first use.`,
  })),
  ephemeral: toggle(
    "--ephemeral",
    message`Keep the data in a temporary directory that is deleted on exit.`,
  ),
  http: optional(option("--http", string({ metavar: "HOST:PORT|off" }), {
    description:
      message`The address for health checks, metrics, REST and the dashboard (default: 127.0.0.1:8080, or a free port if that is in use); off disables HTTP.`,
  })),
  addScram: multiple(option("--add-scram", string({ metavar: "MECHANISM=[name=...,password=...]" }), {
    description:
      message`An initial user of a new cluster, in the syntax of kafka-storage format. Other users of this machine can see it, so --users is safer.`,
  })),
  rack: optional(option("--rack", string({ metavar: "NAME" }), {
    description: message`The rack of this node; replicas are spread over racks.`,
  })),
  logLevel: optional(
    option("--log-level", choice(["trace", "debug", "info", "warning", "error"], { metavar: "LEVEL" }), {
      description: message`The minimum level of log messages on standard error (default: info).`,
    }),
  ),
  logFormat: optional(option("--log-format", choice(["text", "json"], { metavar: "FORMAT" }), {
    description: message`The format of log messages and of the startup line (default: text).`,
  })),
  check: toggle(
    "--check",
    message`Check the configs and certificates, print how each port would be protected, and exit without starting.`,
  ),
  output: optional(option("-o", "--output", choice(["table", "json"], { metavar: "FORMAT" }), {
    description: message`The output format of --check.`,
  })),
};

export const brokerFlags = {
  ...nodeFlags,
  cores: optional(option("--cores", string({ metavar: "N|all" }), {
    description:
      message`The number of brokers on this machine, such as one per core (default: 1). Each has its own process, port and partitions, so a topic with one partition uses one core. When you lower it, the extra brokers first move their data to the others.`,
  })),
  apply: optional(option("--apply", string({ metavar: "FILE" }), {
    description:
      message`Make topics, users, ACLs and more match a cluster file, before the broker reports that it is ready. Nothing is deleted.`,
  })),
  mirror: optional(option("--mirror", string({ metavar: "HOST:PORT" }), {
    description:
      message`Mirror all topics of another cluster, as the mirror "default". For TLS, SASL or only some topics, use "sluice mirror create".`,
  })),
  readOnlyFrom: optional(option("--read-only-from", string({ metavar: "URL" }), {
    description:
      message`Serve the tiered storage of another running cluster, read-only: s3://BUCKET/PREFIX or file:///DIRECTORY. Without --data-dir the local data is deleted on exit.`,
  })),
  roles: optional(option("--roles", string({ metavar: "ROLE,..." }), {
    description:
      message`The roles of this node: broker, controller or both (default: both, or broker if the cluster has enough controllers).`,
  })),
};

/** The options of `sluice broker`. Their defaults are defined in the table of broker configs. */
export type BrokerOptions = ValuesOf<typeof brokerFlags>;
/** The options of a node; `sluice controller` has fewer than `sluice broker`. */
export type NodeOptions = ValuesOf<typeof nodeFlags> & Partial<BrokerOptions>;
