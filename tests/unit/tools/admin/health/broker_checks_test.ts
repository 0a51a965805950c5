import assert from "node:assert/strict";
import { brokerFindings } from "../../../../../src/tools/admin/health/broker_checks.ts";
import type { BrokerOverview, ClusterOverview } from "../../../../../src/client/admin/overview.ts";
import type { Cluster } from "../../../../../src/client/cluster.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import type { Api } from "../../../../../src/common/protocol/schema.ts";

const NOW_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;

/** A cluster of brokers whose clocks are so far ahead; null for one that does not answer. */
function clusterOf(aheadMs: readonly (number | null)[]) {
  const brokers = aheadMs.map((_, index) => ({ id: index + 1, host: "h", port: index + 1, state: "alive" }));
  const send = (id: number, { name }: Api) => {
    const ahead = aheadMs[id - 1]!;
    if (ahead === null) return Promise.reject(new NetworkError("refused", "nobody listens"));
    return Promise.resolve(
      name === "DescribeLogDirs" ? { clockMs: NOW_MS + ahead } : { results: [{ errorCode: 0 }] },
    );
  };
  const cluster = { options: { bootstrap: [], clock: { wallMs: () => NOW_MS } }, send } as unknown as Cluster;
  return {
    cluster,
    overview: { brokers: brokers as unknown as BrokerOverview[] } as unknown as ClusterOverview,
  };
}

async function clockOf(aheadMs: readonly (number | null)[]) {
  const { cluster, overview } = clusterOf(aheadMs);
  const { status, detail } = (await brokerFindings(cluster, overview)).find(({ check }) =>
    check === "clock"
  )!;
  return { status, detail };
}

Deno.test("doctor: the clock check fails for brokers whose clocks are an hour off, and is informational if a broker reports no time", async () => {
  assert.equal((await clockOf([0, 900])).status, "ok");
  const { status, detail } = await clockOf([0, HOUR_MS, -HOUR_MS]);
  assert.equal(status, "wrong");
  assert.match(detail, /broker 2 is 3600 s ahead of .*broker 3 is 3600 s behind/);
  assert.deepEqual(await clockOf([0, null]), { status: "note", detail: "cannot get the time of broker 2" });
});

Deno.test("doctor: the build check lists each build with its brokers, and is informational, not ok, if builds differ or are unknown", async () => {
  const findingFor = async (...builds: (string | null)[]) => {
    const { cluster, overview } = clusterOf(builds.map(() => 0));
    const brokers = overview.brokers.map((one, index) => ({ ...one, build: builds[index] ?? null }));
    const found = (await brokerFindings(cluster, { ...overview, brokers })).find(({ check }) =>
      check === "build"
    )!;
    return `${found.status}: ${found.detail}`;
  };
  assert.equal(await findingFor("0.2.0-a", "0.2.0-a"), "ok: 0.2.0-a on brokers 1, 2");
  assert.equal(await findingFor("0.2.0-a", "0.2.0-b"), "note: 0.2.0-a on broker 1; 0.2.0-b on broker 2");
  assert.equal(await findingFor(null), "note: unknown on broker 1");
});
