/** The workloads that take many requests, or none: idle time, mirrors and rebalances. */

import { fileURLToPath } from "node:url";
import { lazily } from "../../../src/common/core/work/lazily.ts";
import { bootstrapOf, type BrokerProcess, startBroker } from "../../../tests/harness/broker.ts";
import { partitionsOf } from "../../../tests/harness/company.ts";
import { eventually } from "../../../tests/harness/eventually.ts";
import { Rest } from "../../../tests/harness/rest.ts";
import { residentBytes, runClient, sleep } from "../peers/process.ts";
import type { CompanyCluster } from "./company_cluster.ts";
import { HeartbeatGroup } from "./heartbeat_group.ts";
import type { Run, Workload } from "./meter.ts";

const IDLE_SECONDS = 30;
/** New partitions and groups cause checkpoints and first samples for a while. */
const SETTLE_MS = 45_000;
const TIMEOUT_MS = 600_000;
/** The subscriptions of many more would not fit into the record of a classic group at 10 S. */
const REAL_MEMBERS = 10;

const scenario = (name: string, prepare: Workload["prepare"]): Workload => ({ name, isLong: true, prepare });

async function idle(nodes: readonly BrokerProcess[]): Promise<string> {
  await sleep(IDLE_SECONDS * 1_000);
  return `${Math.round(Math.max(...nodes.map(({ pid }) => residentBytes([pid]))) / 2 ** 20)} MiB resident`;
}

export function idleNode({ nodes }: CompanyCluster): Workload {
  const settle = lazily(() => sleep(SETTLE_MS));
  return scenario(`idle node, ${IDLE_SECONDS} s`, () => settle().then(() => ({ act: () => idle(nodes) })));
}

/** These measure a further node, which mirrors the cluster. */
export function mirrorScenarios({ program, bootstrap, topics }: CompanyCluster): Workload[] {
  const withMirror = async (act: (node: BrokerProcess) => Promise<string | void>): Promise<Run> => {
    await using stack = new AsyncDisposableStack();
    const node = stack.use(await startBroker({ program, http: "127.0.0.1:0" }));
    const rest = new Rest(node.httpUrl);
    await rest.done("POST", "/mirrors", {
      mirror: "copy",
      source: bootstrap,
      topics: ["company.*"],
      groups: ["service-*"],
    });
    await eventually(() => sleep(1_000).then(() => rest.done("GET", `/topics/${topics.at(-1)}`)), TIMEOUT_MS);
    await sleep(SETTLE_MS);
    const resources = stack.move();
    return { nodes: [node], act: () => act(node), cleanUp: () => resources.disposeAsync() };
  };
  return [
    scenario(`idle mirror, ${IDLE_SECONDS} s`, () => withMirror((node) => idle([node]))),
    scenario("promotion of a mirror", () =>
      withMirror(async ({ address }) => {
        const words = ["mirror", "promote", "copy", "--yes", "--wait", "5m", "-b", bootstrapOf(address)];
        await runClient(program[0]!, [...program.slice(1), ...words], { timeoutMs: TIMEOUT_MS });
      })),
  ];
}

export function groupScenarios({ cluster, topics, size, bootstrap }: CompanyCluster): Workload[] {
  const kinds = [
    ["pattern", "KIP-848 group with a pattern"],
    ["names", "KIP-848 group with names"],
    ["share", "share group"],
  ] as const;
  const ofHeartbeats = kinds.flatMap(([kind, name]) => {
    const formed = lazily(async () => {
      const group = new HeartbeatGroup(cluster, { kind, topics });
      await group.join(30 * size);
      return group;
    });
    return [
      scenario(`${name}: it forms`, () => {
        const group = new HeartbeatGroup(cluster, { kind, topics });
        return { act: () => group.join(30 * size), cleanUp: () => group.leave() };
      }),
      scenario(`${name}: a member leaves`, () => formed().then((group) => ({ act: () => group.leave(1) }))),
      ...kind === "pattern"
        ? []
        : [scenario(`${name}: a member with fewer topics joins`, () =>
          formed().then((group) => ({
            act: () => group.join(1, topics.slice(1)),
            cleanUp: () => group.leave(1),
          })))],
    ];
  });
  const script = fileURLToPath(new URL("consumers.py", import.meta.url));
  const ofClients = ["classic", "consumer"].map((protocol) =>
    scenario(`${REAL_MEMBERS} librdkafka consumers form a ${protocol} group`, () => ({
      async act() {
        const words = [
          script,
          bootstrap,
          protocol,
          String(REAL_MEMBERS),
          String(partitionsOf(topics).length),
        ];
        await runClient(Deno.env.get("SLUICE_PYTHON") ?? "python3", words, { timeoutMs: TIMEOUT_MS });
      },
    }))
  );
  return [...ofHeartbeats, ...ofClients];
}
