/** The schemas and the stream program of the demo. The program sums up the orders of each city, and writes Avro. */

import type { Cluster } from "../../client/cluster.ts";
import { formatAddress } from "../../platform/network/address.ts";
import type { Http } from "../../platform/http.ts";
import type { Address } from "../../platform/network/network.ts";
import { deployment, type Program } from "../../stream/deploy/programs.ts";
import { createProgramTopics, storePrograms } from "../../stream/deploy/topic.ts";
import { CommandError } from "../exit.ts";

/** The name of the program, and of the topic that it writes. */
export const REVENUE = "revenue";

const PROGRAM = `import { stream } from "sluice/stream";

stream("orders")
  .groupBy((order) => order.city)
  .aggregate(() => ({ orders: 0, cents: 0 }), (sum, { items }) => ({
    orders: sum.orders + 1,
    cents: items.reduce((cents, { price, quantity }) => cents + Math.round(price * 100) * quantity, sum.cents),
  }))
  .to("${REVENUE}", { value: "schema" });
`;

const FLAGS = { "session-timeout": "6s" };

const REVENUE_SCHEMA = {
  type: "record",
  name: "Revenue",
  fields: [{ name: "orders", type: "long" }, { name: "cents", type: "long" }],
};

/**
 * Throws unless the stream program is the demo's own sample program.
 *
 * This is a security check. Any user of this machine can deploy a program by writing to the demo's topics. That program
 * would run with the permissions of the user who started the demo.
 */
export function checkIsSample({ name, text, flags }: Program): void {
  if (name === REVENUE && text === PROGRAM && JSON.stringify(flags) === JSON.stringify(FLAGS)) return;
  throw new Error('the demo runs only its own application; use "sluice stream run" for others');
}

/** Registers the Avro schema of the sample program's output through a node's HTTP server, and deploys the program. */
export async function deploySampleProgram(
  cluster: Cluster,
  { http, registry, replicas }: {
    readonly http: Http;
    readonly registry: Address;
    readonly replicas: number;
  },
): Promise<void> {
  const response = await http.fetchDirect(
    new Request(`http://${formatAddress(registry)}/subjects/${REVENUE}-value/versions`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ schema: JSON.stringify(REVENUE_SCHEMA) }),
    }),
  );
  const body = await response.text();
  if (!response.ok) throw new CommandError(`cannot register the sample schema: ${body}`);
  await createProgramTopics(cluster, replicas);
  await storePrograms(cluster, deployment(REVENUE, PROGRAM, FLAGS));
}
