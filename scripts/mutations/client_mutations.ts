/** Bugs in `sluice/client` that the simulator must find; see mutations.ts. */

import type { Mutation } from "./mutations.ts";

const sending: readonly Mutation[] = [
  {
    name: "client: send a second batch before the broker knows the producer",
    in: "PartitionQueue.#isHeldBack",
    find: "if (nowMs > this.#knownUntilMs) return true;",
    replace: "",
  },
  {
    name: "client: give a batch without a response new sequence numbers",
    in: "Outcomes.onNoResponse",
    find: "batch.mayBeStored = true;",
    replace: "queue.restartSequences();",
    exactly: ["reset", "pause"],
  },
  {
    name: "client: send the records of an aborted call",
    in: "SendCall.fail",
    find: "this.withdrawal?.withdraw(ABORTED);",
    replace: "",
  },
  {
    name: "client: send an aborted record whose batch was split before it left",
    in: "ProducerBatch.split",
    find: "batch.wasSent = this.wasSent;",
    replace: "batch.wasSent = true;",
    exactly: ["partition", "pause"],
  },
  {
    name: "client: keep the caller's bytes while a record waits",
    in: "RecordSender.#store",
    find: "snapshotOf(records ?? given)",
    replace: "records ?? given",
  },
  {
    name: "client: accept records beyond the send buffer",
    in: "SendBuffer.refusal",
    find: "this.#limitBytes * (hasBacklog ? BACKLOG_SHARE : 1)",
    replace: "Infinity",
    exactly: ["partition", "pause"],
  },
  {
    name: "client: let a batch in flight outlast the delivery timeout",
    in: "PartitionQueue.oldest",
    find: "this.inFlight.find((batch) => !batch.isDone)",
    replace: "undefined",
    exactly: ["partition", "pause"],
    seeds: 200,
  },
];

const reading: readonly Mutation[] = [
  {
    name: "client: commit a transaction with records of a revoked partition",
    in: "GroupConsumer.progress",
    find: "offsets === undefined ? positions.abandoned : undefined",
    replace: "undefined",
  },
  {
    name: "client: give a computing loop one record after the other",
    in: "RecordConsumer.#loop",
    find: "if ((this.#stepMs = clock.monotonicMs()) >= this.#turnEndMs) break;",
    replace: "",
  },
  {
    name: "client: drop the rest of a fetch at the end of a turn",
    in: "RecordConsumer.#nextRun",
    find: "if (this.#run?.isOver === false) this.#reader!.putBack(this.#run.processedTo);",
    replace: "",
  },
  {
    name: "client: go on with the fetched records of a paused partition",
    in: "RecordConsumer.#setPaused",
    find: "this.#run.isInterrupted = true;",
    replace: "{}",
  },
  {
    name: "client: end a consumer when one of its topics is deleted",
    in: "ReadTroubles.#onGone",
    find: "this.#options.mayVanish?.(topic) !== true",
    replace: "true",
  },
  {
    name: "client: encode a record anew that is sent on unchanged",
    in: "encodeReceived",
    find: "isKept ? raw :",
    replace: "false ? raw :",
  },
  {
    name: "client: give up a transfer at a fixed deadline",
    in: "ClientConnection.#afterTimeout",
    find: "Math.max(0, activeMs + timeoutMs - clock.monotonicMs())",
    replace: "0",
    clients: "all",
    backlogs: true,
  },
];

export const clientMutations: readonly Mutation[] = [...sending, ...reading].map((mutation) => ({
  clients: "library",
  nodes: "1",
  ...mutation,
}));
