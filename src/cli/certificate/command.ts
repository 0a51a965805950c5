/** The flags of `sluice certificate`. */

import { defineCommand, type ValuesOf } from "../command.ts";
import {
  argument,
  integer,
  message,
  multiple,
  option,
  string,
  withDefault,
} from "../shared/values/options.ts";

const flags = {
  nodes: multiple(argument(string({ metavar: "NODE" }))),
  clients: multiple(option("--client", string({ metavar: "NAME" }), {
    description: message`Create a certificate for a client. Its principal is User:CN=NAME. May be repeated.`,
  })),
  directory: withDefault(
    option("--dir", string({ metavar: "DIR" }), {
      description: message`The output directory (default: ./certificates). An existing CA in it is reused.`,
    }),
    "certificates",
  ),
  days: withDefault(
    option("--days", integer({ metavar: "N", min: 1, max: 36_500 }), {
      description: message`How long the certificates of nodes and clients are valid (default: 825).`,
    }),
    825,
  ),
};

export type CertificateOptions = ValuesOf<typeof flags>;

export const certificateCommand = defineCommand({
  options: flags,
  description:
    message`Creates a certificate authority (CA) and a signed certificate for each node and client. Give each node as a comma-separated list of its host names and addresses. Each PEM file contains the private key, the certificate and the CA certificate, and is readable only by its owner. Do not keep ca.key on a node.`,
  examples: [
    ["sluice certificate node-1 node-2 node-3 --client alice", "Everything for three nodes and a client"],
    ["sluice certificate node-4,10.0.0.4", "Add a node with two host names later"],
  ],
  run: async (options, context) => await (await import("./run.ts")).makeCertificates(options, context),
});
