/** Every error of every API that a rule can name, with every version that clients can send. */

import assert from "node:assert/strict";
import { errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { errorsOf, FAULT_APIS } from "../../../src/common/protocol/fault_apis.ts";
import { apiByKey } from "../../harness/all_apis.ts";
import { alterFaults } from "../../../src/common/protocol/own/test_controls.ts";
import { errorVisitorOf } from "../../../src/common/protocol/response_errors.ts";
import type { Api } from "../../../src/common/protocol/schema.ts";
import { batch } from "../../harness/batches.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { takeId } from "../../harness/open_transaction.ts";
import { requestOf } from "../../harness/request_values.ts";
import { createTopic } from "../../harness/requests.ts";
import { ShareMember } from "../../harness/share_member.ts";
import type { WireClient } from "../../harness/wire.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { testBroker } from "./test_broker.ts";

const { shared, test } = testBroker();

/** `requestOf` gives every string this value, so it is the name of the topic, the group and the member. */
const NAME = "limits";
/** The newest versions that clients can send, if the declaration has more. */
const MAX_VERSIONS: Readonly<Record<string, number>> = { "add-partitions-to-txn": 3, "init-producer-id": 5 };
/** The errors that the requests below cannot get, because each needs another kind of request. */
const UNREACHABLE = ["find-coordinator TRANSACTIONAL_ID_AUTHORIZATION_FAILED"];

let topicId = "";

Deno.test.beforeAll(async () => {
  using member = await GroupMember.connect(shared.address, NAME);
  topicId = await createTopic(member.wire, NAME);
});

/** Returns the fields of a member or producer that the broker accepts, because a real refusal takes precedence. */
async function senderFor(client: WireClient, name: string): Promise<object> {
  if (["heartbeat", "sync-group", "leave-group"].includes(name)) {
    const member = new GroupMember(client, crypto.randomUUID(), { groupInstanceId: NAME });
    await member.enter(LONG_SESSION);
    const { groupId, memberId, generationId } = member;
    return { groupId, memberId, generationId };
  }
  if (name === "join-group") return { memberId: "" };
  const outsider = name.endsWith("commit") &&
    { groupId: crypto.randomUUID(), memberId: "", generationIdOrMemberEpoch: -1 };
  if (!/txn|produce/.test(name)) return { ...outsider };
  const { producerId, producerEpoch } = await takeId(client, NAME);
  return {
    ...outsider,
    producerId,
    producerEpoch,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    records: batch(["a"], { producerId, producerEpoch, baseSequence: 0 }),
  };
}

function requestFor(api: Api, version: number, error: string, sender: object) {
  const values: Readonly<Record<string, unknown>> = {
    acks: -1,
    topicId: api.name === "Metadata" ? undefined : topicId,
    replicaId: -1,
    isRepair: false,
    forgottenTopicsData: [],
    requireStable: true,
    memberEpoch: api.name === "OffsetFetch" ? -1 : 0,
    memberId: api.name === "OffsetFetch" ? null : NAME,
    sessionEpoch: error.includes("SESSION") ? 1 : -1,
    shareSessionEpoch: 1,
    acknowledgementBatches: [],
    maxRecords: 1,
    ...sender,
  };
  return requestOf(api.request, version, (_, path) => values[path.split(".").at(-1)!]);
}

/** Returns the errors in the response to a request that a new rule selects, or null if the rule has skipped it. */
async function errorsWithRule(
  client: WireClient,
  [name, api]: [string, Api],
  version: number,
  error: string,
) {
  if (name.startsWith("share-") && name !== "share-group-heartbeat") {
    await new ShareMember(client, { topic: NAME, topicId, groupId: NAME }, NAME).fetchOnce();
  }
  const sender = await senderFor(client, name);
  await client.send(alterFaults, 0, { action: "add", rule: { id: "one", api: name, error, count: 1 } });
  const response = await client.send(api, version, requestFor(api, version, error, sender) as never);
  const { rules } = await client.send(alterFaults, 0, { action: "clear" });
  const errors: string[] = [];
  errorVisitorOf(api.response)(response, (code) => errors.push(errorInfo(code).name));
  return rules[0]!.hits === 0 ? null : errors;
}

for (const [name, faultApi] of FAULT_APIS) {
  test(`${name} returns each injected error in its newest version, and an error code or a disconnect in older versions`, async (client) => {
    const api = apiByKey(faultApi.key)!;
    assert.equal(api.name.replaceAll(/\B[A-Z]/g, "-$&").toLowerCase(), name);
    const { min, max } = api.request.versions;
    const newest = MAX_VERSIONS[name] ?? max;
    for (const error of errorsOf(faultApi).filter((one) => !UNREACHABLE.includes(`${name} ${one}`))) {
      for (let version = min; version <= newest; version++) {
        const errors = await errorsWithRule(client, [name, api], version, error);
        const what = `${error} in version ${version}: ${errors}`;
        if (version === newest) assert.ok(errors?.includes(error), what);
        else assert.ok(errors === null || errors.length > 0, what);
      }
    }
  });
}
