/** The flags of `sluice dashboard`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import {
  address,
  message,
  multiple,
  option,
  optional,
  string,
  toggle,
  valueOf,
} from "../shared/values/options.ts";
import { parseUrl } from "../../tools/admin/schemas/registry_url.ts";

const flags = {
  http: optional(option("--http", address, {
    description:
      message`The address to listen on (default: 127.0.0.1:8080, or a free port if that is in use). On a non-loopback address, visitors must log in as users of the cluster.`,
  })),
  httpTls: optional(option("--http-tls", string({ metavar: "FILE" }), {
    description: message`Serve HTTPS with the certificate and the private key in this PEM file.`,
  })),
  allowRemote: toggle(
    "--allow-remote",
    message`Accept passwords without TLS on a non-loopback address, for example behind a TLS proxy.`,
  ),
  hosts: multiple(option("--allow-host", string({ metavar: "NAME" }), {
    description:
      message`A host name that browsers may use for the dashboard, in addition to localhost and this machine's name. May be repeated.`,
  })),
  login: toggle("--login", message`Require a login even on a loopback address, for example behind a proxy.`),
  noLogin: toggle(
    "--no-login",
    message`Never ask for a login: all visitors use the credentials of this command.`,
  ),
  readOnly: toggle("--read-only", message`Refuse every request that could change something.`),
  registry: optional(option("--registry", valueOf("URL", parseUrl), {
    description:
      message`The URL of the schema registry. Default: SLUICE_REGISTRY, or the registry of the context or the cluster.`,
  })),
};

export type DashboardOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const dashboardCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlags,
  description:
    message`Serves the dashboard and REST for any Kafka cluster. Unless flags or variables name a cluster, it serves all contexts, with a switch between them. Ctrl-C stops it.`,
  examples: [
    ["sluice dashboard -b kafka-1:9092", "One cluster, at http://127.0.0.1:8080"],
    ["sluice dashboard --read-only", "All contexts, without changes"],
    [
      "sluice dashboard -b kafka-1:9092 --http 0.0.0.0:8443 --http-tls web.pem",
      "For a team: people log in as themselves",
    ],
  ],
  run: async (options, context) => await (await import("./run.ts")).runDashboard(options, context),
});
