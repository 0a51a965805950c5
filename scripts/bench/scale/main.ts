/**
 * Shows how the cost of each request, operation and scenario grows with the cluster.
 * Each result goes to standard error when it is known, and the tables go to standard output.
 */

import { parseArgs } from "node:util";
import { addTo } from "../../../src/common/core/collections/lists.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { root } from "../../checks/check.ts";
import { type CompanyCluster, startCompanyCluster } from "./company_cluster.ts";
import { declaredWorkloads } from "./declared_workloads.ts";
import { measure, type Measured, type Workload } from "./meter.ts";
import { groupScenarios, idleNode, mirrorScenarios } from "./scenarios.ts";
import { measureLargeTopics } from "./large_topics.ts";
import { measureTieredStorage } from "./tiered_storage.ts";

const USAGE =
  "usage: deno task scale [--program PATH] [--sizes 1,10] [--nodes 1,3] [--users admin,restricted] " +
  "[--only REGEX] [--no-stalls]\n" +
  "       deno task scale --tiered-storage [--program PATH] [--only REGEX]\n" +
  "       deno task scale --large-topics [--program PATH] [--only REGEX] [--no-kafka] [--minutes N]";

const { values: options } = parseArgs({
  args: Deno.args,
  options: {
    "program": { type: "string", default: `${root}dist/sluice` },
    "sizes": { type: "string", default: "1,10" },
    "nodes": { type: "string", default: "1,3" },
    "users": { type: "string", default: "admin,restricted" },
    "only": { type: "string", default: "" },
    "no-stalls": { type: "boolean", default: false },
    "large-topics": { type: "boolean", default: false },
    "tiered-storage": { type: "boolean", default: false },
    "no-kafka": { type: "boolean", default: false },
    "minutes": { type: "string", default: "" },
    "help": { type: "boolean", default: false },
  },
});
if (options.help) {
  console.log(USAGE);
  Deno.exit();
}

type Result = Partial<Measured> & Pick<Measured, "remark">;

function numbersOf(name: "sizes" | "nodes" | "minutes"): number[] {
  if (/^[1-9]\d*(,[1-9]\d*)*$/.test(options[name])) return options[name].split(",").map(Number);
  throw new Error(`invalid --${name} "${options[name]}"; expected positive integers, such as 1,3`);
}

const sizes = numbersOf("sizes");
const only = new RegExp(options.only);
if (options["large-topics"]) {
  const minutes = options.minutes === "" ? undefined : numbersOf("minutes")[0];
  await measureLargeTopics({ program: options.program, only, withKafka: !options["no-kafka"], minutes });
  Deno.exit();
}
if (options["tiered-storage"]) {
  await measureTieredStorage(options.program, only);
  Deno.exit();
}
const users = options.users.split(",").map((user) => {
  if (user === "admin" || user === "restricted") return user;
  throw new Error(`invalid user "${user}"; expected admin or restricted`);
});

/**
 * The rebalances come late, because they leave large groups behind. The mirrors come last, because flushing and
 * deleting their logs keeps the disk busy.
 */
async function workloadsOf(company: CompanyCluster): Promise<Workload[]> {
  const workloads = [idleNode(company)];
  for (const user of users) {
    const declared = await declaredWorkloads(company, company.users[user]);
    workloads.push(...declared.map((one) => ({ ...one, name: `${user}: ${one.name}` })));
  }
  return [...workloads, ...groupScenarios(company), ...mirrorScenarios(company)].filter(({ name }) =>
    only.test(name)
  );
}

const figure = (value: number | null | undefined) => value?.toFixed(1) ?? "-";

function printTable(results: ReadonlyMap<string, readonly Result[]>): void {
  const heads = [
    "workload",
    ...sizes.map((size) => `CPU ms at ${size} S`),
    "growth",
    "longest stall, ms",
    "remark",
  ];
  const rows = Array.from(results, ([name, bySize]) => {
    const [first, last] = [bySize[0]!, bySize.at(-1)!];
    const growth = first.cpuMs && last.cpuMs ? last.cpuMs / first.cpuMs : null;
    return [
      name,
      ...bySize.map(({ cpuMs }) => figure(cpuMs)),
      figure(growth),
      figure(last.stallMs),
      last.remark,
    ];
  });
  for (const cells of [heads, heads.map(() => "---"), ...rows]) console.log(`| ${cells.join(" | ")} |`);
}

for (const nodeCount of numbersOf("nodes")) {
  const results = new Map<string, Result[]>();
  for (const size of sizes) {
    await using company = await startCompanyCluster({ program: [options.program], size, nodeCount });
    for (const workload of await workloadsOf(company)) {
      const findsStalls = !options["no-stalls"] && size === sizes.at(-1);
      const result: Result = await measure(workload, { nodes: company.nodes, findsStalls })
        .catch((error) => ({ remark: `not measured: ${messageOf(error).split("\n")[0]}` }));
      console.error(
        `${new Date().toISOString()} ${size} S, ${workload.name}: ${figure(result.cpuMs)} ms, stall ${
          figure(result.stallMs)
        } ${result.remark}`,
      );
      addTo(results, workload.name, result);
    }
  }
  console.log(`\n## Nodes: ${nodeCount}\n`);
  printTable(results);
}
