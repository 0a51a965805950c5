/**
 * The schemas and the stream application of the demo. The application sums up the orders of each city, and writes Avro.
 */

import type { Cluster } from "../../client/cluster.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { Http } from "../../common/platform/http.ts";
import type { Address } from "../../common/platform/network/network.ts";
import {
  type Application,
  createApplicationTopics,
  deployment,
  storeApplications,
} from "../../client/stream_applications.ts";

/** The name of the application, and of the topic that it writes. */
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
 * Throws unless the stream application is the demo's own sample application.
 *
 * This is a security check. Any user of this machine can deploy an application by writing to the demo's topics. That
 * application would run with the permissions of the user who started the demo.
 */
export function checkIsSample({ name, text, flags }: Application): void {
  if (name === REVENUE && text === PROGRAM && JSON.stringify(flags) === JSON.stringify(FLAGS)) return;
  throw new Error('the demo runs only its own application; use "sluice stream run" for others');
}

/**
 * Registers the Avro schema of the sample application's output through a node's HTTP server, and deploys the
 * application.
 */
export async function deploySampleApplication(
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
  await createApplicationTopics(cluster, replicas);
  await storeApplications(cluster, deployment(REVENUE, PROGRAM, FLAGS));
}
