/**
 * Every value of every request at and past its limits, as the declarations have them, and coordinators that are asked
 * anything in any order. Whatever a client sends costs it at most its connection: the node goes on, nothing of its own
 * fails, others are served, and it starts again on what it has stored.
 *
 * SLUICE_FUZZ_SEED sets another seed, SLUICE_FUZZ_ROUNDS more steps; with more than one round every version is tried.
 */

import assert from "node:assert/strict";
import { MAX_STRING_BYTES } from "../../src/common/core/bytes/bytes.ts";
import { Prng } from "../simulator/prng.ts";
import { apiVersions } from "../../src/common/protocol/messages/18_api_versions.ts";
import { apiByKey } from "../harness/all_apis.ts";
import type { Api, Field } from "../../src/common/protocol/schema.ts";
import { type BrokerProcess, startBroker } from "../harness/broker.ts";
import { eventually } from "../harness/eventually.ts";
import { whileOthersWork } from "../harness/others.ts";
import { type Choose, extremesOf, frameOf, pathsOf, requestOf } from "../harness/request_values.ts";
import { createTopic } from "../harness/requests.ts";
import { decodeResponse, WireClient } from "../harness/wire.ts";
import { TEST_SEED } from "../harness/sample.ts";

const seed = Number(Deno.env.get("SLUICE_FUZZ_SEED") ?? TEST_SEED);
const rounds = Number(Deno.env.get("SLUICE_FUZZ_ROUNDS") ?? 1);

const CONNECTIONS = 8;
const STEPS = 2_000;
/** JoinGroup and SyncGroup wait for other members of the group, so their responses may never come. */
const waitingForOthers = [11, 14];
const SHORT_TIMEOUT_MS = 200;
const TIMEOUT_MS = 30_000;

/** UnregisterBroker and AlterReplicaLogDirs would do what they are asked to. */
const leftAlone = new Set([64, 34]);

/** FindCoordinator, and what coordinators are asked. */
const ofCoordinators = [8, 9, 10, 11, 12, 13, 14, 15, 16, 22, 24, 25, 26, 28, 42, 47, 65, 66, 68, 69];

/** What lets a request come further than to its first check. Names of fields, wherever they are. */
const sensible: Readonly<Record<string, unknown>> = {
  acks: 1,
  maxBytes: 1_000,
  memberEpoch: 0,
  memberId: "",
  numPartitions: 1,
  partitionMaxBytes: 1_000,
  protocolType: "consumer",
  rackId: null,
  rebalanceTimeoutMs: 1_000,
  replicaId: -1,
  replicationFactor: 1,
  serverAssignor: null,
  sessionTimeoutMs: 10_000,
  topicPartitions: () => [],
  transactionTimeoutMs: 10_000,
};

interface Served {
  readonly api: Api;
  readonly versions: readonly number[];
}

/** A client that comes again when its connection was closed, or when its answer does not come. */
class Persistent implements Disposable {
  readonly #broker: BrokerProcess;
  #client: WireClient | null = null;

  constructor(broker: BrokerProcess) {
    this.#broker = broker;
  }

  /** The answer, or null when there was none. */
  async ask(frame: Uint8Array, patienceMs: number): Promise<Uint8Array | null> {
    this.#client ??= await WireClient.connect(this.#broker.address);
    const client = this.#client;
    const timer = setTimeout(() => client.close(), patienceMs);
    const answer = await client.write(frame).then(() => client.readFrame()).catch(() => null);
    clearTimeout(timer);
    if (answer === null) this[Symbol.dispose]();
    return answer;
  }

  [Symbol.dispose](): void {
    this.#client?.close();
    this.#client = null;
  }
}

async function servedBy(broker: BrokerProcess): Promise<Served[]> {
  using client = await WireClient.connect(broker.address);
  const asking = { clientSoftwareName: "fuzz", clientSoftwareVersion: "1" };
  const { apiKeys } = await client.send(apiVersions, 3, asking);
  return apiKeys.filter(({ apiKey }) => !leftAlone.has(apiKey)).map(({ apiKey, minVersion, maxVersion }) => {
    const api = apiByKey(apiKey)!;
    const min = Math.max(minVersion, api.request.versions.min);
    const all = Array.from({ length: maxVersion - min + 1 }, (_, index) => min + index);
    return { api, versions: rounds > 1 ? all : [...new Set([min, maxVersion])] };
  });
}

const usually: Choose = (_, path) => sensible[path.slice(path.lastIndexOf(".") + 1)];

/** Each value of each request beyond the usual, one at a time. */
function* walk(served: readonly Served[]): Generator<Uint8Array> {
  for (const { api, versions } of served) {
    for (const version of versions) {
      for (const [path, field] of pathsOf(api.request, version)) {
        for (const extreme of extremesOf(field, version)) {
          const choose: Choose = (field, at) => at === path ? extreme : usually(field, at);
          const frame = frameOf(api, version, requestOf(api.request, version, choose));
          if (frame !== null) yield frame;
        }
      }
    }
  }
}

/** What answers tell that requests may repeat: the ids and epochs of members and producers. */
function learn(answer: unknown, known: Map<string, unknown>): void {
  if (typeof answer !== "object" || answer === null || answer instanceof Uint8Array) return;
  for (const [name, value] of Object.entries(answer)) {
    const isId = /^(memberId|memberEpoch|generationId|producerId|producerEpoch)$/.test(name);
    if (isId && value !== "" && value !== -1) known.set(name, value);
    else learn(value, known);
  }
}

let broker: BrokerProcess;
Deno.test.beforeAll(async () => {
  broker = await startBroker();
  using client = await WireClient.connect(broker.address);
  await createTopic(client, "limits");
});
Deno.test.afterAll(async () => {
  await broker[Symbol.asyncDispose]();
});

/** No line of the log says that something failed which must not. */
function assertNoErrors(): void {
  const errors = broker.stderr.split("\n").filter((line) => line.includes('"level":"error"'));
  assert.deepEqual(errors.slice(0, 3).map((line) => line.slice(0, 2_000)), []);
}

Deno.test("fuzz limits: requests with field values at and beyond their limits cause no internal broker error", async () => {
  await whileOthersWork(broker, async () => {
    const frames = walk(await servedBy(broker));
    let answered = 0;
    let unanswered = 0;
    await Promise.all(Array.from({ length: CONNECTIONS }, async () => {
      using client = new Persistent(broker);
      for (const frame of frames) {
        if (await client.ask(frame, 5_000) === null) unanswered++;
        else answered++;
      }
    }));
    assert.ok(answered > 1_000 && unanswered > 100, `${answered} answered, ${unanswered} not`);
  });
  assertNoErrors();
});

Deno.test(`fuzz limits: coordinators survive random requests in random order (seed ${seed})`, async () => {
  await whileOthersWork(broker, async () => {
    const served = (await servedBy(broker)).filter(({ api }) => ofCoordinators.includes(api.key));
    let answered = 0;
    await Promise.all(Array.from({ length: CONNECTIONS }, async (_, index) => {
      const random = new Prng(seed + index);
      const known = new Map<string, unknown>();
      const name = `limits-${index % 3}`;
      const clientId = index % 2 === 0 ? name : "\u00e9".repeat(MAX_STRING_BYTES / 2);
      const choose = (version: number): Choose => (field: Field, path) => {
        const extremes = extremesOf(field, version);
        if (extremes.length > 0 && random.chance(0.04)) return random.pick(extremes);
        const last = path.slice(path.lastIndexOf(".") + 1);
        if (/^(groupId|transactionalId|key)$/.test(last)) return name;
        return known.has(last) && random.chance(0.9) ? known.get(last) : usually(field, path);
      };
      using client = new Persistent(broker);
      for (let step = 0; step < STEPS * rounds / CONNECTIONS; step++) {
        const { api, versions } = random.pick(served);
        const version = random.pick(versions);
        const frame = frameOf(api, version, requestOf(api.request, version, choose(version)), clientId);
        const timeoutMs = waitingForOthers.includes(api.key) ? SHORT_TIMEOUT_MS : TIMEOUT_MS;
        const answer = frame === null ? null : await client.ask(frame, timeoutMs);
        if (answer === null) continue;
        answered++;
        learn(decodeResponse(api, version, answer), known);
      }
    }));
    assert.ok(answered > STEPS / 4, `${answered} answered`);
  });
  assertNoErrors();
});

Deno.test("fuzz limits: after the fuzzed requests, the broker restarts and reloads its groups without an internal error", async () => {
  await broker.restart();
  await whileOthersWork(broker, async () => {
    using client = new Persistent(broker);
    const list = apiByKey(16)!;
    // The coordinator lists no groups while it loads them.
    await eventually(async () => {
      const groups = await client.ask(frameOf(list, 4, { statesFilter: [] })!, TIMEOUT_MS);
      assert.ok(groups !== null && (decodeResponse(list, 4, groups)["groups"] as unknown[]).length > 0);
    });
  });
  assertNoErrors();
});
