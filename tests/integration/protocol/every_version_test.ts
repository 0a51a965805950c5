/**
 * Every API that the broker advertises, at every version, asked as real clients and Kafka's own request classes ask
 * (tests/golden/wire): the answer must be a whole message of that version. What it says is for the tests of each API.
 */

import assert from "node:assert/strict";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { apiByKey } from "../../harness/all_apis.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { type GoldenExchange, goldenExchanges } from "../../harness/golden_frames.ts";
import { decodeResponse, framed, WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker();
const test = wireTests(shared);
const PRODUCE = 0;
/** JoinGroup and SyncGroup wait for other members, which is for the tests of groups. */
const waiting = new Set([11, 14]);

/** What a broker does not answer. */
const notServed = [
  // Only nodes ask controllers.
  ...[52, 53, 54, 56, 58, 59, 62, 63, 67, 70, 73, 82],
  // Offered only while there is a subscription to the metrics of clients.
  ...[71, 72],
];

function byVersion(): Map<string, GoldenExchange[]> {
  const found = new Map<string, GoldenExchange[]>();
  for (const one of goldenExchanges()) {
    // What the recorded broker did not answer, a produce with acks=0, has no answer here either.
    if (one.response === null) continue;
    const kind = `${one.apiKey} ${one.version}`;
    found.set(kind, [...found.get(kind) ?? [], one]);
  }
  return found;
}

test("every advertised API responds to recorded requests at every version", async (client) => {
  const recorded = byVersion();
  const { apiKeys } = await client.send(apiVersions, 3, {
    clientSoftwareName: "wire-test",
    clientSoftwareVersion: "1.0",
  });
  const unanswered: string[] = [];
  const notRecorded: string[] = [];
  for (const { apiKey, minVersion, maxVersion } of apiKeys) {
    const api = apiByKey(apiKey)!;
    const lowest = apiKey === PRODUCE ? api.request.versions.min : minVersion;
    for (let version = lowest; version <= maxVersion; version++) {
      const requests = recorded.get(`${apiKey} ${version}`) ?? [];
      if (requests.length === 0) notRecorded.push(`${api.name} v${version}`);
      if (waiting.has(apiKey)) continue;
      using one = await WireClient.connect(shared.address);
      for (const { request } of requests) {
        await one.write(framed(request));
        const response = await one.readFrame();
        if (response === null) {
          unanswered.push(`${api.name} v${version}`);
          break;
        }
        decodeResponse(api, version, response);
      }
    }
  }
  assert.deepEqual(unanswered, []);
  assert.deepEqual(notRecorded, []);
  const served = new Map(apiKeys.map((one) => [one.apiKey, one]));
  const isServed = ({ apiKey, version }: GoldenExchange) => {
    const { minVersion = 0, maxVersion = -1 } = served.get(apiKey) ?? {};
    return minVersion <= version && version <= maxVersion;
  };
  // A version that was ever advertised stays.
  const missing = goldenExchanges().filter((one) => !isServed(one)).map(({ apiKey }) => apiKey);
  assert.deepEqual([...new Set(missing)], notServed.toSorted((a, b) => a - b));
});
