/**
 * `deno run -A scripts/bench/brokers/simulated.ts [--brokers 100]`: runs a large cluster in virtual time, and prints the
 * messages and bytes per broker for each ordinary event.
 */

import { largeClusterEvents } from "../../../tests/scenarios/large_cluster.ts";
import { countArgument, taskArguments, TEXT } from "../../arguments.ts";

const { values } = taskArguments(import.meta, { brokers: TEXT });
console.log("event | seconds | messages | with a controller | bytes | warnings");
for await (const [event, cost] of largeClusterEvents(countArgument("brokers", values.brokers, 100))) {
  const { seconds, messages, controllerMessages, bytes, warnings } = cost;
  console.log([event, seconds.toFixed(1), messages, controllerMessages, bytes, warnings.length].join(" | "));
  if (warnings.length > 0) console.log(`  first warning: ${warnings[0]}`);
}
