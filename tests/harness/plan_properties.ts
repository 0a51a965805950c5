/** The seeded properties of plans, for any Kafka with an authorizer whose anonymous user is a super user. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { ChangeResult } from "../../src/tools/admin/change.ts";
import { readClusterFile } from "../../src/tools/admin/cluster_file/cluster_file.ts";
import { carryOut, type Result } from "../../src/tools/admin/plan.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/utf8.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { type Address, type Network, NetworkError } from "../../src/common/platform/network/network.ts";
import { bootstrapOf } from "./broker.ts";
import { clientOf } from "./client.ts";
import { differences, grownTo, type Model, ModelledCluster, models } from "./cluster_model.ts";
import { runCommand } from "./command.ts";

/** Runs a property with `RUNS` cases of the seed `SEED`. A run changes its cluster, so a failure is not shrunk. */
export function holds<Case>(
  cases: fc.Arbitrary<Case>,
  { runs, examples = [] }: { readonly runs: number; readonly examples?: readonly Case[] },
  check: (one: Case) => Promise<void>,
): Promise<void> {
  const [seed, numRuns] = [Number(Deno.env.get("SEED") ?? 1), Number(Deno.env.get("RUNS") ?? runs)];
  return fc.assert(fc.property(cases, check), {
    seed,
    numRuns: numRuns + examples.length,
    examples: examples.map((one): [Case] => [one]),
    endOnFailure: true,
    plugins: [fc.unbiased()],
  });
}

/** The plan is exactly what changes, the next plan is empty, and a change behind its back shows in the plan. */
export async function checkPlansOfFiles(
  address: Address,
  runs: number,
  { comparesPasswords = true } = {},
): Promise<void> {
  using cluster = clientOf([address]);
  const [ours, theirs] = [new ModelledCluster(cluster, "ours-"), new ModelledCluster(cluster, "theirs-")];
  const others = { "topic a": { partitions: "1" }, "acl a": {}, "quota a": { producer_byte_rate: "2000" } };
  await theirs.write(others);
  const apply = async (file: string, ...flags: string[]) => {
    const words = ["apply", "-", "--prune", "--scope", "ours-*", "-o", "json", "-b", bootstrapOf(address)];
    const { code, stdout, stderr } = await runCommand([...words, ...flags], { input: file });
    assert.equal(code, 0, stderr);
    return (JSON.parse(stdout) as ChangeResult[]).map(({ outcome: _, ...change }) => change)
      .filter(({ details }) => comparesPasswords || details.join() !== "new password");
  };
  const keysOf = (changes: readonly Pick<ChangeResult, "kind" | "name">[]) =>
    changes.map((one) => ours.keyOf(one)).sort();
  await holds(fc.tuple(models, models, fc.nat(5)), { runs }, async ([drifted, written, pick]) => {
    const before = grownTo(drifted, await ours.read());
    const wanted = grownTo(written, before);
    const file = ours.fileOf(wanted, pick);
    await ours.write(before);
    const plan = await apply(file, "--plan");
    assert.deepEqual(keysOf(plan), differences(before, wanted));
    for (const change of plan.filter(({ action, kind }) => action === "delete" && kind !== "quota")) {
      assert.notEqual(change.risk, undefined, `${change.kind} ${change.name} is deleted without a mark`);
    }
    assert.deepEqual(await ours.read(), before, "a plan changes nothing");
    assert.deepEqual(await apply(file, "--yes"), plan);
    assert.deepEqual(await ours.read(), wanted);
    assert.deepEqual(await apply(file, "--plan"), []);
    // One resource returns to its earlier state.
    const key = differences(grownTo(before, wanted), wanted)[pick];
    if (key === undefined) return;
    const { [key]: _, ...rest } = wanted;
    await ours.write(grownTo({ ...rest, ...before[key] && { [key]: before[key] } }, wanted));
    assert.deepEqual(keysOf(await apply(file, "--plan")), [key]);
  });
  assert.deepEqual(await theirs.read(), others);
  for (const part of [ours, theirs]) await part.write({});
}

/** How one request fails: it is lost, its response is lost, or its response is lost with the cluster. */
const FAULTS = ["request", "response", "cluster"] as const;

/** A network on which a request fails, after `state.left` others. */
function failingNetwork() {
  const real = denoPlatform().network;
  const state = { left: Infinity, fault: "request" as (typeof FAULTS)[number], onDown() {} };
  const reset = () => new NetworkError("reset", "the test has cut the connection");
  const network: Network = {
    listen: () => assert.fail("a client does not listen"),
    async connect(address, options) {
      const line = await real.connect(address, options);
      let isCut = false;
      return {
        local: line.local,
        remote: line.remote,
        closeWrite: () => line.closeWrite(),
        close: () => line.close(),
        write(bytes) {
          isCut ||= state.left-- === 0;
          return isCut && state.fault === "request" ? Promise.reject(reset()) : line.write(bytes);
        },
        async read(target) {
          const length = await line.read(target);
          if (!isCut) return length;
          if (state.fault === "cluster") state.onDown();
          throw reset();
        },
      };
    },
  };
  return { network, state };
}

function planFile(cluster: Cluster, file: string) {
  const disk = { readFile: () => encodeUtf8(file) };
  return readClusterFile("cluster.yaml", { disk, env: () => undefined })({
    cluster,
    prune: true,
    scope: (name) => name.startsWith("cut-"),
    force: false,
    schemas: () => assert.fail("the file has no schemas"),
    hasPassword: () => Promise.resolve(true),
    note() {},
  });
}

/** Whichever request fails, and however, each result is true, and a second run does only the rest. */
export async function checkResultsOfFailures(address: Address, runs: number): Promise<void> {
  using cluster = clientOf([address]);
  const part = new ModelledCluster(cluster, "cut-");
  const seen = new Set<Result["outcome"]>();
  const cases = fc.tuple(models, models, fc.nat(100), fc.constantFrom(...FAULTS));
  // The client repeats a creation whose response is lost, and hears that the topic exists.
  const repeated: [Model, Model, number, (typeof FAULTS)[number]] = [
    {},
    { "topic a": { partitions: "1" } },
    0,
    "response",
  ];
  await holds(cases, { runs, examples: [repeated] }, async ([drifted, written, at, fault]) => {
    const before = grownTo(drifted, await part.read());
    const wanted = grownTo(written, before);
    const file = part.fileOf(wanted, at);
    await part.write(before);
    const { network, state } = failingNetwork();
    using cut = clientOf([address], { network });
    // A client that is closed gives up at once, as it otherwise does after its timeout.
    state.onDown = () => cut.close();
    const steps = await planFile(cut, file);
    Object.assign(state, { left: at % Math.max(1, steps.length), fault });
    const results = await carryOut(cut, { steps });
    const byKey = Map.groupBy(results, ({ change }) => part.keyOf(change));
    const keysWith = (...outcomes: Result["outcome"][]) =>
      [...byKey].flatMap(([key, all]) => all.every(({ outcome }) => outcomes.includes(outcome)) ? key : []);
    for (const { outcome } of results) seen.add(outcome);
    const after = await part.read();
    const [open, changed] = [differences(after, wanted), differences(before, after)];
    assert.deepEqual(keysWith("done").filter((key) => open.includes(key)), [], "done, but not there");
    assert.deepEqual(keysWith("refused", "skipped").filter((key) => changed.includes(key)), [], "changed");
    const rest = (await planFile(cluster, file)).flatMap(({ changes }) => changes);
    assert.deepEqual([...new Set(rest.map((one) => part.keyOf(one)))].sort(), open);
  });
  assert.deepEqual([...seen].sort(), ["done", "skipped", "unknown"]);
  await part.write({});
}
