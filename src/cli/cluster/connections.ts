/** `sluice cluster connections`. */

import { listConnections } from "../../tools/admin/access/connections.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { shortMetricName } from "../../common/core/client_metric_names.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { type CliContext, sayLine, warn } from "../context.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import { printResult, sizeCell } from "../shared/terminal/output.ts";
import { integer, message, option, optional, string } from "../shared/values/options.ts";
import { leftOutText } from "../../tools/admin/cluster/brokers.ts";
import { commandOf } from "../operation_command.ts";

type Connections = OutputOf<typeof listConnections>["connections"];

export const connectionsCommand = commandOf(listConnections, {
  options: {
    broker: optional(option("--broker", integer({ metavar: "N", min: 0 }), {
      description: message`Only this broker (default: all running brokers).`,
    })),
    match: optional(option("--match", string({ metavar: "TEXT" }), {
      description: message`Only connections whose user, client id, host or software contains this text.`,
    })),
    limit: optional(option("--limit", integer({ metavar: "N", min: 1 }), {
      description: message`The maximum number of connections (default: 1000).`,
    })),
    metrics: option("--metrics", {
      description: message`List the metrics that the clients report, with one total for each client.`,
    }),
  },
  description:
    message`Lists the open connections of Sluice brokers with their user, client id and traffic. The connection with the most bytes comes first.`,
  examples: [
    ["sluice cluster connections", "All connected clients"],
    ["sluice cluster connections --match librdkafka", "Clients that use one library"],
  ],
  async show({ connections, total, unlisted }, context) {
    await (context.values.metrics ? printMetrics : printConnections)(context, connections);
    if (total > connections.length) {
      await sayLine(
        context,
        `${connections.length} of ${total} connections are listed; raise --limit to see more`,
      );
    }
    const down = unlisted.filter(({ isDown }) => isDown);
    await warn(context, down.map((one) => leftOutText(one.broker)));
    const failed = unlisted.filter(({ isDown }) => !isDown);
    const [first] = failed;
    if (first === undefined) return;
    const brokers = failed.map((one) => one.broker).join(", ");
    throw new CommandError(`cannot list the connections of broker ${brokers}: ${first.reason}`);
  },
});

async function printConnections(context: CliContext, connections: Connections): Promise<void> {
  await printResult(context, connections, {
    BROKER: "broker",
    CLIENT: formatAddress,
    USER: ({ user, via }) => via === null ? user ?? "-" : `${user} (via ${via.user} at ${via.host})`,
    "CLIENT ID": "clientId",
    SOFTWARE: "software",
    "LAST REQUEST": "lastApi",
    "IDLE S": (one) => Math.floor(one.idleMs / 1_000),
    RECEIVED: (one) => sizeCell(one.receivedBytes, context),
    SENT: (one) => sizeCell(one.sentBytes, context),
  });
}

async function printMetrics(context: CliContext, connections: Connections): Promise<void> {
  const rows = connections.flatMap(({ host, port, clientId, metrics = [] }) =>
    metrics.map((one) => ({ host, port, clientId, ...one }))
  );
  await printResult(context, rows, {
    CLIENT: formatAddress,
    "CLIENT ID": "clientId",
    METRIC: (one) => shortMetricName(one.name),
    ATTRIBUTES: (one) => one.attributes || "-",
    VALUE: (one) => Number(one.value.toFixed(3)),
  });
}
