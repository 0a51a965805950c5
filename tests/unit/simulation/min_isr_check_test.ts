import assert from "node:assert/strict";
import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { MinIsrCheck } from "../../simulator/checks/min_isr_check.ts";
import { Findings } from "../../simulator/findings.ts";

/** A leader with one of two replicas in sync, where `min.insync.replicas` is 2. */
const leader = {
  isLeader: true,
  state: { isr: [1], replicas: [1, 2], partitionEpoch: 7 },
  settings: { minInSyncReplicas: 2 },
  highWatermark: 145,
  log: { integrity: { repairs: 0 }, logStartOffset: 0 },
};

/** The rule that is broken when the offsets of that leader change. */
function broken(offsets: { readonly highWatermark: number; readonly logStartOffset: number }) {
  const findings = new Findings(() => 0);
  const check = new MinIsrCheck(findings);
  const { highWatermark, logStartOffset } = offsets;
  const log = { ...leader.log, logStartOffset };
  const partition = { ...leader } as unknown as Partition;
  check.look(partition, "10.0.0.1");
  check.look(Object.assign(partition, { highWatermark, log }), "10.0.0.1");
  return findings.first?.rule;
}

Deno.test("the min ISR check flags a high watermark that rises with too few replicas, except to the log start offset (seed 6100030)", () => {
  assert.equal(broken({ highWatermark: 145, logStartOffset: 100 }), undefined);
  assert.equal(broken({ highWatermark: 154, logStartOffset: 154 }), undefined);
  const rule = "nothing is committed with too few in sync";
  assert.equal(broken({ highWatermark: 154, logStartOffset: 100 }), rule);
  assert.equal(broken({ highWatermark: 155, logStartOffset: 154 }), rule);
});
