/**
 * The sequential round trips of a command or admin operation do not grow with the number of resources that it reads or
 * changes. Each one is either counted here, or exempt for a stated reason.
 */

import assert from "node:assert/strict";
import { operations } from "../../src/tools/admin/operations.ts";
import { catalog } from "../../src/cli/catalog.ts";
import { type Group, type Leaf, route } from "../../src/cli/command_tree.ts";
import { runScript } from "./round_trips/script.ts";
import { TripCounter } from "./round_trips/trip_counter.ts";

/** Commands and operations that are not counted, by reason. The name of a command group stands for all its commands. */
const EXEMPT: Readonly<Record<string, readonly string[]>> = {
  "it sends no request to a running cluster": [
    "certificate",
    "cluster format",
    "cluster handover",
    "cluster recover",
    "completions",
    "context",
    "help",
    "log",
    "stream test",
  ],
  "it runs until it is stopped, or for a given time": [
    "bench",
    "broker",
    "controller",
    "dashboard",
    "demo",
    "stream run",
  ],
  "it changes one voter, token or log level, which the simulated nodes do not support": [
    "addVoter",
    "removeVoter",
    "createDelegationToken",
    "setLogLevel",
  ],
  "it reads or writes a backup": ["backup"],
  "it sends one request to each broker, however many topics there are": ["listDeletedTopics"],
  "it needs a deleted topic, which the simulated test brokers do not keep": [
    "topic undelete",
    "undeleteTopic",
    "purgeDeletedTopic",
  ],
  "it uses HTTP, which the simulator lacks": ["schema"],
  "it runs other processes or loads the user's modules, which the simulator cannot do": [
    "stream deploy",
    "work",
  ],
  "it needs a deployed or running application, which the simulated cluster lacks": [
    "stream list",
    "stream query",
    "stream logs",
    "stream pause",
    "stream resume",
    "stream remove",
    "programLogs",
    "pauseProgram",
    "resumeProgram",
    "removeProgram",
  ],
};

function commandsOf(node: Leaf | Group, path: readonly string[]): string[] {
  return "commands" in node
    ? node.commands.flatMap((one) => commandsOf(one, [...path, one.name]))
    : [path.join(" ")];
}

async function roundTrips(count: number, roundTripMs = 600): Promise<TripCounter> {
  using counter = new TripCounter(count, roundTripMs);
  await runScript(counter);
  return counter;
}

Deno.test("each command and operation takes as many round trips for 40 topics, groups and other resources as for 2", async () => {
  // The first run loads the modules, while simulated time passes.
  await roundTrips(2, 2);
  const [few, many] = [await roundTrips(2), await roundTrips(40)];
  // The broker's own work, such as a sync for each change, can add up to the time of two round trips.
  // A reassignment also polls until the brokers have copied the replicas.
  // A promotion has the broker compare all compacted topics with the source twice.
  const slackOf = (label: string) => label.includes("--execute") ? 5 : label.includes("promote") ? 3 : 2;
  const grown = many.trips.flatMap(([label, trips], index) =>
    trips > few.trips[index]![1] + slackOf(label) ? `${label}: ${few.trips[index]![1]} and ${trips}` : []
  );
  const counted = new Set([
    ...many.trips.map(([label]) => route(label.split(" "), catalog).path.slice(1).join(" ")),
    ...many.operations,
  ]);
  const all = [...commandsOf(catalog, []), ...operations.map(({ name }) => name)];
  const exempt = Object.values(EXEMPT).flat();
  const covers = (entry: string, name: string) => `${name} `.startsWith(`${entry} `);
  const left = all.filter((name) => !counted.has(name));
  assert.deepEqual(
    {
      grown,
      uncounted: left.filter((name) => !exempt.some((entry) => covers(entry, name))),
      needlesslyExempt: exempt.filter((entry) => !left.some((name) => covers(entry, name))),
    },
    { grown: [], uncounted: [], needlesslyExempt: [] },
  );
});
