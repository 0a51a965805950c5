/** What `sluice cluster status` shows people. */

import assert from "node:assert/strict";
import { printOverview } from "../../../../src/cli/shared/moves/overview_output.ts";
import type { ClusterStatus } from "../../../../src/tools/admin/cluster/status.ts";
import { FakeProcess, platformWith } from "../fake_process.ts";

async function headingFor(machines: readonly string[]): Promise<string> {
  const process = new FakeProcess({ args: [], isTerminal: true, environment: { NO_COLOR: "1" } });
  const brokers = machines.map((machine, index): ClusterStatus["brokers"][number] => ({
    id: index + 1,
    host: "10.0.0.1",
    port: 9092 + index,
    machine,
    rack: null,
    isFenced: false,
    state: "alive",
    leaders: 0,
    replicas: 0,
    sizeBytes: 0,
    lostDirectories: [],
    build: null,
  }));
  const totals = {
    topics: 0,
    partitions: 0,
    replicas: 0,
    underReplicated: 0,
    underMinIsr: 0,
    offline: 0,
    reassigning: 0,
  };
  const overview = {
    clusterId: "ID",
    quorum: null,
    hasController: false,
    brokers,
    totals,
    reassignments: null,
  };
  await printOverview(overview, { process, platform: platformWith(), command: "sluice cluster status" });
  return process.stdout.text.split("\n")[0]!;
}

Deno.test("status: the summary counts both brokers and machines if brokers share machines", async () => {
  assert.equal(await headingFor(["a", "a", "b", "b"]), "ID  4 brokers on 2 machines");
  assert.equal(await headingFor(["a", "b"]), "ID  2 brokers");
  assert.equal(await headingFor(["a", "a"]), "ID  2 brokers");
});
