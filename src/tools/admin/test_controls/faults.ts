/** The operations on the fault rules of test brokers. Every running broker has every rule. */

import type { Cluster } from "../../../client/cluster.ts";
import {
  FAULT_API_NAMES,
  isAfterAppend,
  MAX_FAULT_DELAY_MS,
  MAX_FAULT_NAME_LENGTH,
  problemOfRule,
  ruleText,
} from "../../../common/protocol/fault_apis.ts";
import { alterFaults, type FaultRule } from "../../../common/protocol/own/test_controls.ts";
import type { Encodable } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { runningBrokers } from "../cluster/brokers.ts";
import { OperationError } from "../errors.ts";
import { brokerId, groupId, partitionIndex, topicName } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { batch, planOf, step } from "../plan.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  named,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { askEachBroker, TEST_CONTROLS } from "./each_broker.ts";

const needs = [ClusterPermission.ALTER];

const name = (description: string) => string({ description, maxLength: MAX_FAULT_NAME_LENGTH });
const ruleId = name("The id of a fault rule.");

const shownRule = named(
  "FaultRule",
  struct({
    id: ruleId,
    api: string(),
    topic: nullable(string()),
    partition: nullable(integer()),
    group: nullable(string()),
    transactionalId: nullable(string()),
    clientId: nullable(string()),
    broker: nullable(integer()),
    error: nullable(string()),
    afterAppend: boolean({
      description: "True if the records are stored although the producer gets `error`.",
    }),
    loseResponse: boolean(),
    delayMs: integer(),
    count: nullable(integer({ description: "Null if the rule applies until it is removed." })),
    hits: integer({ description: "The number of requests that the rule has applied to." }),
  }),
);

export type ShownRule = Infer<typeof shownRule>;

export const addFault = changeOperation({
  name: "addFault",
  route: "POST /faults",
  tag: TEST_CONTROLS,
  summary: "Adds a rule that makes requests fail, loses their responses or delays them",
  description:
    "Only a test broker accepts rules. They are not stored, so they end when the last broker stops.",
  needs,
  creates: true,
  input: {
    api: oneOf(FAULT_API_NAMES, { description: "The kind of request." }),
    topic: optional(topicName),
    partition: optional(partitionIndex),
    group: optional(groupId),
    transactionalId: optional(name("Only requests with this transactional id.")),
    clientId: optional(name("Only requests with this client id.")),
    broker: optional(brokerId),
    error: optional(name("The Kafka error to return, such as `NOT_ENOUGH_REPLICAS`.")),
    afterAppend: withDefault(
      boolean({ description: "Store the produced records, and then return `error`." }),
      false,
    ),
    loseResponse: withDefault(
      boolean({ description: "Execute the request, and then close the connection without a response." }),
      false,
    ),
    delayMs: optional(
      integer({ description: "Delay the response.", minimum: 1, maximum: MAX_FAULT_DELAY_MS }),
    ),
    count: optional(integer({
      description: "The number of requests in the whole cluster; by default all, until the rule is removed.",
      minimum: 1,
      maximum: 2_147_483_647,
    })),
  },
  output: shownRule,
  waitsFor: "broker",
  async plan(cluster, input) {
    const rule: FaultRule = {
      id: cluster.options.random.below(2 ** 32).toString(16).padStart(8, "0"),
      api: input.api,
      topic: input.topic ?? null,
      partition: input.partition ?? -1,
      group: input.group ?? null,
      transactionalId: input.transactionalId ?? null,
      clientId: input.clientId ?? null,
      broker: input.broker ?? -1,
      error: input.error?.toUpperCase() ?? null,
      afterAppend: input.afterAppend,
      loseResponse: input.loseResponse,
      delayMs: input.delayMs ?? 0,
      count: input.count ?? -1,
      hits: 0,
    };
    const problem = problemOfRule(rule);
    if (problem !== null) throw new OperationError("invalid", `cannot add the fault: ${problem}`);
    // No broker gets the rule unless all would accept it.
    await rulesOf(cluster, "add the fault");
    if (input.broker !== undefined) await runningBrokers(cluster.forTestControls, input.broker);
    const change: Change = { action: "create", kind: "fault", name: ruleText(rule), details: [] };
    return {
      steps: [step(change, () => ask(cluster, { action: "add", rule }, "add the fault"))],
      output: () => shown(rule),
    };
  },
});

export const listFaults = operation({
  name: "listFaults",
  route: "GET /faults",
  tag: TEST_CONTROLS,
  summary: "Lists the fault rules with their hits, oldest first",
  description: "A rule that is used up stays in the list until it is removed.",
  needs,
  input: {},
  output: list(shownRule),
  run: async (cluster) => (await rulesOf(cluster, "list the faults")).map(shown),
});

export const removeFault = changeOperation({
  name: "removeFault",
  route: "DELETE /faults/{id}",
  tag: TEST_CONTROLS,
  summary: "Removes a fault rule",
  description: "The responses that the rule is delaying are sent at once.",
  needs,
  input: { id: ruleId },
  waitsFor: "broker",
  async plan(cluster, { id }) {
    const action = `remove fault "${id}"`;
    const rule = (await rulesOf(cluster, action)).find((one) => one.id === id);
    if (rule === undefined) throw new OperationError("missing", `cannot ${action}: no rule has this id`);
    return planOf(step(removalOf(rule), () => ask(cluster, { action: "remove", id }, action)));
  },
});

export const clearFaults = changeOperation({
  name: "clearFaults",
  route: "DELETE /faults",
  tag: TEST_CONTROLS,
  summary: "Removes all fault rules",
  description: "The responses that they are delaying are sent at once.",
  needs,
  input: {},
  waitsFor: "broker",
  async plan(cluster) {
    const action = "clear the faults";
    const changes = (await rulesOf(cluster, action)).map(removalOf);
    return planOf(...batch(changes, async () => {
      await ask(cluster, { action: "clear" }, action);
      return changes.map(() => null);
    }));
  },
});

function ask(cluster: Cluster, request: Encodable<typeof alterFaults.request>, action: string) {
  return askEachBroker(cluster, alterFaults, { request, action });
}

/** Merges the rules of all brokers. A broker that was unreachable for a while may have missed some hits. */
async function rulesOf(cluster: Cluster, action: string): Promise<FaultRule[]> {
  const all = (await ask(cluster, { action: "list" }, action)).flatMap(({ rules }) => rules);
  return Array.from(Map.groupBy(all, ({ id }) => id).values(), (copies) => ({
    ...copies[0]!,
    hits: Math.max(...copies.map(({ hits }) => hits)),
  }));
}

function removalOf(rule: FaultRule): Change {
  return { action: "delete", kind: "fault", name: rule.id, details: [ruleText(rule)] };
}

function shown(rule: FaultRule): ShownRule {
  const orNull = (value: number) => value === -1 ? null : value;
  return {
    ...rule,
    partition: orNull(rule.partition),
    broker: orNull(rule.broker),
    count: orNull(rule.count),
    afterAppend: isAfterAppend(rule),
  };
}
