/** The forms of the dashboard come from the declarations of the operations. */

import assert from "node:assert/strict";
import { operations } from "../../../../../src/tools/admin/operations.ts";
import {
  formOf,
  inFormTerms,
  type OpenApi,
  requestOf,
} from "../../../../../src/tools/http/dashboard/client/parts/operation_form.ts";
import { openApiOf } from "../../../../../src/tools/http/rest/openapi.ts";
import { routes } from "../../../../../src/tools/http/rest/routes.ts";

const openApi = openApiOf(routes, { version: "0" }) as unknown as OpenApi;

Deno.test("the form of an operation has all its inputs, except those that ask for a preview", () => {
  for (const { name, input } of operations.filter((one) => "plan" in one && one.route !== undefined)) {
    const expected = Object.keys(input).filter((field) => field !== "dryRun" && field !== "validateOnly");
    assert.deepEqual(Object.keys(formOf(openApi, name).fields).sort(), expected.sort(), name);
  }
});

Deno.test("a form sends only the fields that have an entry, in the spellings of the commands", () => {
  const draft = { to: "-10m", shift: "", force: false, topics: [{ topic: "t", partitions: "0, 2" }] };
  assert.deepEqual(requestOf(formOf(openApi, "resetGroup"), { group: "a/b" }, draft).change, {
    method: "POST",
    address: "/consumer-groups/a%2Fb/reset",
    body: { to: "-10m", topics: [{ topic: "t", partitions: [0, 2] }] },
  });
  const acl = { user: "shop ", operations: "read, write", resources: "group:a,b\n" };
  assert.deepEqual(requestOf(formOf(openApi, "addAcls"), {}, acl).change?.body, {
    user: "shop",
    operations: ["read", "write"],
    resources: ["group:a,b"],
  });
  assert.deepEqual(requestOf(formOf(openApi, "resetGroup"), { group: "g" }, { shift: "+5" }).change?.body, {
    shift: 5,
  });
  const drain = requestOf(formOf(openApi, "drainBroker"), { broker: "1" }, { throttle: "10MiB" });
  assert.deepEqual(drain.change?.body, { throttle: 10_485_760 });
  const quota = requestOf(
    formOf(openApi, "setQuota"),
    {},
    { user: "u", limits: "producer_byte_rate = 1KiB\n" },
  );
  assert.deepEqual(quota.change?.body, { user: "u", limits: { producer_byte_rate: 1_024 } });
  const removal = requestOf(
    formOf(openApi, "deleteGroupOffsets"),
    { group: "g" },
    { topic: "t", partitions: "1,2" },
  );
  assert.equal(removal.change?.address, "/consumer-groups/g/topics/t?partitions=1&partitions=2");
});

Deno.test("a form with an invalid entry or without a required one has no request", () => {
  for (
    const [operation, draft, field, fault] of [
      [
        "setQuota",
        { user: "u", limits: "producer_byte_rate=Infinity" },
        "limits",
        /invalid limit "Infinity"/,
      ],
      ["createTopic", { topic: "t", partitions: "1e3" }, "partitions", /not a whole number/],
      ["createTopic", { topic: "t", configs: "retention.ms" }, "configs", /name=value/],
    ] as const
  ) {
    const { change, faults } = requestOf(formOf(openApi, operation), {}, draft);
    assert.equal(change, null);
    assert.match(faults[field]!, fault);
  }
  assert.deepEqual(requestOf(formOf(openApi, "createUser"), {}, { user: "u" }), { change: null, faults: {} });
});

Deno.test("null can be entered wherever the description of a field offers it", () => {
  const bodyOf = (operation: string, draft: Parameters<typeof requestOf>[2], given = {}) =>
    requestOf(formOf(openApi, operation), given, draft).change?.body;
  assert.deepEqual(bodyOf("alterTopic", { configs: "retention.ms=null" }, { topic: "t" }), {
    configs: { "retention.ms": null },
  });
  assert.deepEqual(bodyOf("setQuota", { user: "null", limits: "producer_byte_rate=null" }), {
    user: "null",
    limits: { producer_byte_rate: null },
  });
  assert.deepEqual(bodyOf("rebalance", { moves: [{ to: "null" }] }), { moves: [{ to: null }] });
});

Deno.test("the texts of a form name no route and no flag", () => {
  for (const name of ["alterTopic", "drainBroker", "rebalance", "deleteTopic", "resetGroup", "trimTopic"]) {
    const { description, fields } = formOf(openApi, name);
    assert.doesNotMatch(JSON.stringify([description, fields]), /`\/|`sluice | --\w|`problem`/, name);
  }
});

Deno.test("a refusal names the field of the form instead of a flag", () => {
  const texts = [
    "To do it anyway, pass --force to the command, or force=true to the operation.",
    "reduce the replication factor with --fewer-replicas.",
    "accept the loss with --yes.",
  ];
  assert.deepEqual(texts.map((text) => inFormTerms(text, ["force", "fewerReplicas"])), [
    'To do it anyway, select "Force".',
    'reduce the replication factor with "Fewer replicas".',
    "accept the loss with --yes.",
  ]);
});
