import assert from "node:assert/strict";
import { findingsOf } from "../../../../../src/tools/admin/health/checks.ts";
import type { ClusterOverview } from "../../../../../src/client/admin/overview.ts";
import type { Cluster } from "../../../../../src/client/cluster.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { Api } from "../../../../../src/common/protocol/schema.ts";

type LogDir = Partial<
  {
    errorCode: number;
    totalBytes: number;
    usableBytes: number;
    isSlow: boolean;
    isSaturated: boolean;
    topics: unknown[];
  }
>;

/** What the doctor says of broker 1, which has these directories, and of broker 2, which does not answer. */
async function disksWith(logDirs: readonly LogDir[], about = "disk"): Promise<string[]> {
  const results = logDirs.map((dir, index) => ({
    errorCode: ErrorCode.NONE,
    logDir: `/${index}`,
    topics: [],
    totalBytes: 100,
    usableBytes: 50,
    isSlow: false,
    ...dir,
  }));
  const cluster = {
    options: { bootstrap: [], clock: { wallMs: () => 1 }, logger: silentLogger },
    brokers: new Map([[1, {}], [2, {}]]),
    refresh: () => Promise.resolve({ topics: [{ name: "t", errorCode: ErrorCode.NONE, partitions: [] }] }),
    known: (name: string) => name === "t" ? { name, errorCode: ErrorCode.NONE, partitions: [] } : undefined,
    sendToAny: () => Promise.resolve({ results: [] }),
    send: (id: number, { name }: Api) => {
      if (id === 2) return Promise.reject(new NetworkError("timeout", "no answer"));
      return Promise.resolve(
        name === "DescribeLogDirs" ? { errorCode: 0, clockMs: 1, results } : { results: [] },
      );
    },
  } as unknown as Cluster;
  const brokers = [1, 2].map((id) => ({ id, host: "h", port: id, state: "alive" }));
  const totals = { partitions: 3, offline: 0, underMinIsr: 0, underReplicated: 0 };
  const overview = { brokers, totals, quorum: null } as unknown as ClusterOverview;
  const findings = await findingsOf(cluster, overview);
  return findings.filter(({ check }) => check.startsWith(about)).map(({ status, detail }) =>
    `${status}: ${detail}`
  );
}

Deno.test("doctor: a saturated disk is reported, but does not fail the check", async () => {
  assert.match(
    JSON.stringify(await disksWith([{ isSaturated: true }])),
    /note.*saturated, so producers wait/,
  );
});

Deno.test("doctor: offline, slow and full disks and a broker that does not report its disks fail the check", async () => {
  const lost = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, totalBytes: -1 };
  const said = await disksWith([{}, lost, { isSlow: true }, { usableBytes: 5 }, { totalBytes: -1 }]);
  const wanted = [
    /^ok: /,
    /^wrong: \/1 is offline/,
    /^wrong: \/2 is slow/,
    /^wrong: 5 B/,
    /^note: /,
    /^wrong: the broker did not/,
  ];
  assert.equal(said.length, wanted.length);
  for (const [index, pattern] of wanted.entries()) assert.match(said[index]!, pattern);
});

Deno.test("doctor: a leader that was restored from an older backup is reported with its offset", async () => {
  const partitions = [-1, 10].map((restoredAt, partitionIndex) => ({
    partitionIndex,
    segmentCount: 1,
    remoteSize: -1,
    damage: [],
    restoredAt,
  }));
  const said = await disksWith([{ topics: [{ name: "t", partitions }] }], "records of t-");
  assert.equal(said.length, 1);
  assert.match(said[0]!, /^note: broker 1 was restored from an older copy and continued at offset 10;/);
});
