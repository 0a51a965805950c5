/** Finding the topics, groups and error codes of a message from its declaration. */

import assert from "node:assert/strict";
import { entriesOf, subjectsOf } from "../../../../src/common/protocol/message_subjects.ts";
import { errorVisitorOf } from "../../../../src/common/protocol/response_errors.ts";
import type { Field, Fields } from "../../../../src/common/protocol/schema.ts";
import { allApis } from "../../../harness/permissions/apis.ts";

/** Builds a body in which each string or id is the path of its field, and each number is unique. */
function bodyOf(fields: Fields, prefix = "", numbers = { last: 100 }): Record<string, unknown> {
  const valueOf = (field: Field, path: string): unknown => {
    if (field.element !== undefined) return [valueOf(field.element, path)];
    if (field.fields !== undefined) return bodyOf(field.fields, `${path}.`, numbers);
    return field.type === "string" || field.type === "uuid" ? path : ++numbers.last;
  };
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, valueOf(field, prefix + name)]),
  );
}

const apiNamed = (name: string) => allApis.find((api) => api.name === name)!;

function namesIn(name: string, body = bodyOf(apiNamed(name).request.fields)): string[] {
  const { topics, groups, transactionalIds } = subjectsOf(entriesOf(apiNamed(name).request, body));
  return [topics, groups, transactionalIds].map((names) => [...names].join(" "));
}

Deno.test("the error codes extracted from each API's response equal those found by the generic error visitor", () => {
  for (const { name, response } of allApis) {
    const body = bodyOf(response.fields);
    const expected = new Set<number>();
    errorVisitorOf(response)(body, (code) => expected.add(code));
    assert.deepEqual(subjectsOf(entriesOf(response, body)).errorCodes, expected, name);
  }
});

Deno.test("topic names, group ids and transactional ids are extracted from messages, and other name fields are ignored", () => {
  const expected = {
    Produce: ["topicData.name", "", "transactionalId"],
    TxnOffsetCommit: ["topics.name", "groupId", "transactionalId"],
    JoinGroup: ["", "groupId", ""],
    CreateTopics: ["topics.name", "", ""],
    DeleteGroups: ["", "groupsNames", ""],
    ShareAcknowledge: ["topics.topicId", "groupId", ""],
    AlterUserScramCredentials: ["", "", ""],
    AlterClientQuotas: ["", "", ""],
  };
  for (const [name, names] of Object.entries(expected)) assert.deepEqual(namesIn(name), names, name);
  assert.deepEqual(namesIn("FindCoordinator", { keyType: 1, key: "", coordinatorKeys: ["x"] }), [
    "",
    "",
    "x",
  ]);
  const resources = [2, 4, 32].map((resourceType) => ({ resourceType, resourceName: `r${resourceType}` }));
  assert.deepEqual(namesIn("DescribeConfigs", { resources }), ["r2", "r32", ""]);
});

Deno.test("an error code in a Fetch response is attributed to its partition and to the topic name resolved from the topic id", () => {
  const partitions = [{ partitionIndex: 0, errorCode: 0 }, { partitionIndex: 4, errorCode: 1 }];
  const body = { responses: [{ topic: "", topicId: "id", partitions }] };
  const entries = [...entriesOf(apiNamed("Fetch").response, body, { topicNameOf: (id) => `name of ${id}` })];
  assert.deepEqual(
    entries.flatMap(({ topic, partition, errorCodes }) => errorCodes.map((code) => [topic, partition, code])),
    [["name of id", 4, 1]],
  );
});
