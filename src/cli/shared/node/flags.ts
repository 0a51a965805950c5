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
} from "../../options.ts";

export const nodeFlags = {
  config: optional(option("--config", string({ metavar: "FILE" }), {
    description: message`Read configs from a YAML file, or from one in Kafka's .properties format.`,
  })),
  set: multiple(option("--set", pair, {
    description: message`Set a config by Kafka's name, such as log.segment.bytes=10MiB. May be repeated.`,
  })),
  nodeId: optional(option("--node-id", integer({ metavar: "N", min: 0 }), {
    description:
      message`The number of this node, unique in its cluster (1, or with --join a free one, unless set).`,
  })),
  listen: optional(option("--listen", address, {
    description: message`Where clients connect (127.0.0.1:9092 unless set). Port 0 takes a free one.`,
  })),
  advertise: optional(option("--advertise", address, {
    description: message`Where clients are told to connect; otherwise the address they connected to.`,
  })),
  tls: optional(option("--tls", string({ metavar: "FILE" }), {
    description:
      message`Use TLS with clients and other nodes. The file has this node's key, its certificate and the authority that signs all others, as "sluice certificate" writes it.`,
  })),
  users: optional(option("--users", string({ metavar: "FILE" }), {
    description:
      message`Require a login from clients, other nodes and users of HTTP. The file has the first users of a new cluster, one NAME:PASSWORD a line; nodes log in as the first of them.`,
  })),
  controllerListen: optional(option("--controller-listen", address, {
    description:
      message`Where the other nodes reach this node's controller (the host of --listen and a free port that is kept, unless set).`,
  })),
  join: optional(option("--join", string({ metavar: "HOST:PORT,..." }), {
    description:
      message`Join the cluster of a live node on the first start. That node names the cluster id, the controllers and a free node id.`,
  })),
  controllers: optional(option("--controllers", string({ metavar: "ID@HOST:PORT,..." }), {
    description:
      message`The controllers of a new cluster, the same list on every node; a node that is not among them is only a broker.`,
  })),
  dataDir: optional(option("--data-dir", string({ metavar: "DIR" }), {
    description: message`Where the data is (./sluice-data unless set); made on first use.`,
  })),
  ephemeral: toggle(
    "--ephemeral",
    message`Keep the data in a temporary directory that is removed at the end.`,
  ),
  http: optional(option("--http", string({ metavar: "HOST:PORT|off" }), {
    description:
      message`Where health, metrics, REST and the dashboard are (127.0.0.1:8080 unless set, or a free port when that is taken); off for none.`,
  })),
  addScram: multiple(option("--add-scram", string({ metavar: "MECHANISM=[name=...,password=...]" }), {
    description:
      message`A first user of a new cluster, in the form of Kafka's format step. Other users of this machine can see it: --users is safer.`,
  })),
  rack: optional(option("--rack", string({ metavar: "NAME" }), {
    description: message`The rack of this node; replicas are spread over racks.`,
  })),
  logLevel: optional(
    option("--log-level", choice(["trace", "debug", "info", "warning", "error"], { metavar: "LEVEL" }), {
      description: message`The least severe messages on standard error (info unless set).`,
    }),
  ),
  logFormat: optional(option("--log-format", choice(["text", "json"], { metavar: "FORMAT" }), {
    description: message`The format of messages and of the line that says that it serves (text unless set).`,
  })),
};

export const brokerFlags = {
  ...nodeFlags,
  cores: optional(option("--cores", string({ metavar: "N|all" }), {
    description:
      message`How many brokers serve from this machine, such as one for each core: each has its own process, port and part of the data (1 unless set). Brokers that are too many move their data to the others first.`,
  })),
  readOnlyFrom: optional(option("--read-only-from", string({ metavar: "URL" }), {
    description:
      message`Let clients read what another cluster has in its remote storage, s3://BUCKET/PREFIX or file:///FOLDER, while that goes on writing. Without --data-dir the data is removed at the end.`,
  })),
  roles: optional(option("--roles", string({ metavar: "ROLE,..." }), {
    description:
      message`What this node is: broker, controller or both (both unless set, or only a broker where there are controllers enough).`,
  })),
};

/** The options of `sluice broker`; the config table has the defaults. */
export type BrokerOptions = ValuesOf<typeof brokerFlags>;
/** The options of a node; `sluice controller` has fewer than `sluice broker`. */
export type NodeOptions = ValuesOf<typeof nodeFlags> & Partial<BrokerOptions>;
