/** The HTTP requests of `conditional_checks_test.ts`. */

import { DeadLetterConfig } from "../../../src/common/core/dead_letters.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
  TransactionPermission,
} from "../../../src/common/security/acl/permissions.ts";
import { openTransaction } from "../open_transaction.ts";
import { Rest } from "../rest.ts";
import { type ConditionalCase, SECRET, USER } from "./grants.ts";
import type { SecuredNodes } from "./secured_nodes.ts";

type Cases = Record<string, ConditionalCase>;

const FORBIDDEN = /^403/;

/** Returns the status and the body. Of an event stream, it returns the events up to the first that matches `last`. */
async function textOf(pending: Promise<Response>, last?: RegExp): Promise<string> {
  const response = await pending;
  let text = `${response.status} `;
  for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part;
    if (last?.test(text) && text.endsWith("\n\n")) break;
  }
  return text;
}

export async function httpCases(nodes: SecuredNodes): Promise<Cases> {
  const user = new Rest(nodes.httpAddress, `${USER}:${USER}`);
  return { ...await restCases(nodes, user), ...await dashboardCases(nodes, user) };
}

async function restCases({ admin }: SecuredNodes, user: Rest): Promise<Cases> {
  const send = (method: string, path: string, body?: object) =>
    textOf(user.request(method, path, body && { body }));
  await admin.done("PUT", "/config/:.hidden:", { compatibility: "NONE" });
  await admin.done("PATCH", "/cluster/configs", { configs: { [DeadLetterConfig.createsTopics]: true } });
  let count = 0;
  const setDeadLetterTopic = () =>
    send("PATCH", `/consumer-groups/g${count++}/configs`, {
      configs: { [DeadLetterConfig.topic]: "dlq.new" },
    });
  const references = [{ name: "other", subject: `${SECRET}-value`, version: 1 }];
  return {
    "the settings of a schema context": {
      denied: [[ClusterPermission.DESCRIBE], [ClusterPermission.DESCRIBE_CONFIGS]],
      send: () => send("GET", "/v1/metadata/settings"),
      shows: ".hidden",
    },
    "a schema with a reference": {
      denied: [[TopicPermission.DESCRIBE, SECRET]],
      send: () => send("POST", "/subjects/open-value/versions", { schema: '"int"', references }),
      refusal: FORBIDDEN,
    },
    "a dead-letter topic without WRITE": {
      denied: [[TopicPermission.WRITE]],
      send: setDeadLetterTopic,
      refusal: FORBIDDEN,
    },
    "a dead-letter topic without CREATE": {
      denied: [[ClusterPermission.CREATE], [TopicPermission.CREATE]],
      send: setDeadLetterTopic,
      refusal: FORBIDDEN,
    },
  };
}

async function dashboardCases(nodes: SecuredNodes, user: Rest): Promise<Cases> {
  await nodes.createResources("orders");
  await nodes.admin.done("POST", "/consumer-groups/payroll/topics/orders/partitions/0/commit", { offset: 0 });
  await openTransaction(nodes.wire, "orders", {
    transactionalId: "payment",
    timestamp: Date.now() - 3_600_000,
  });
  const events = () =>
    textOf(user.request("GET", "/dashboard/events"), /^(?=.*"groups":\[)(?=.*"transactions":\[)/s);
  const history = () => textOf(user.request("GET", "/dashboard/history"));
  return {
    "groups in the dashboard": { denied: [[GroupPermission.DESCRIBE]], send: events, shows: "payroll" },
    "transactions in the dashboard": {
      denied: [[TransactionPermission.DESCRIBE]],
      send: events,
      shows: "payment",
    },
    "the quorum in the dashboard": {
      denied: [[ClusterPermission.DESCRIBE]],
      send: events,
      refusal: /isQuorumHidden/,
    },
    "the history of a topic": {
      denied: [[TopicPermission.DESCRIBE, "orders"]],
      send: history,
      shows: "in:orders",
    },
    "the history of a group": { denied: [[GroupPermission.DESCRIBE]], send: history, shows: "payroll" },
    "the history of the cluster": { denied: [[ClusterPermission.DESCRIBE]], send: history, shows: '"in"' },
  };
}
