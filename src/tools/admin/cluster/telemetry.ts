/** The operations on subscriptions to the metrics that clients report about themselves (KIP-714). */

import { alterConfigs, type ConfigChange, describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import { CLIENT_TRAITS, parseClientMatch } from "../../../common/config/changes/client_match.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { parseList } from "../../../common/config/values.ts";
import { fullMetricName } from "../../../common/core/client_metric_names.ts";
import { matcherOf } from "../../../common/core/text/patterns.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listConfigResources } from "../../../common/protocol/messages/74_list_config_resources.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { changeOperation, operation } from "../operation.ts";
import { planOf, step } from "../plan.ts";
import { integer, list, optional, string, struct, withDefault } from "../schema.ts";

/** The metric prefixes of a subscription that names none, for the Java client and librdkafka. */
const DEFAULT_METRICS = [
  ...["request.latency", "node.request.latency", "record.queue.time", "record.error", "record.retry"].map((
    one,
  ) => `producer.${one}`),
  ...["node.request.latency", "fetch.manager.fetch.latency"].map((one) => `consumer.${one}`),
  ...["commit.latency", "rebalance", "failed.rebalance", "assigned.partitions"].map((one) =>
    `consumer.coordinator.${one}`
  ),
  ...["producer.produce.throttle.time", "producer.connection.creation", "consumer.connection.creation"],
];

const name = string({ description: "The name of the subscription.", minLength: 1, maxLength: 255 });
const resourceOf = (name: string) => ({ type: ConfigResourceType.CLIENT_METRICS, name });

async function subscriptionNames(cluster: Cluster): Promise<string[]> {
  const response = await cluster.sendToAny(listConfigResources, {
    resourceTypes: [ConfigResourceType.CLIENT_METRICS],
  });
  mustSucceed("cannot list the subscriptions to client metrics", response);
  return response.configResources.map(({ resourceName }) => resourceName).sort();
}

export const listSubscriptions = operation({
  name: "listSubscriptions",
  route: "GET /cluster/telemetry",
  tag: "Cluster",
  summary: "Lists the subscriptions to the metrics of clients",
  needs: [ClusterPermission.DESCRIBE_CONFIGS],
  input: {},
  output: struct({
    subscriptions: list(
      struct({ name: string(), intervalMs: integer(), match: list(string()), metrics: list(string()) }),
    ),
  }),
  run: async (cluster) => ({
    subscriptions: await Promise.all((await subscriptionNames(cluster)).map(async (name) => {
      const configs = new Map(
        (await describeConfigs(cluster, resourceOf(name))).map((one) => [one.name, one.value ?? ""]),
      );
      const listOf = (config: string) => [...parseList(configs.get(config) ?? "")];
      return {
        name,
        intervalMs: Number(configs.get("interval.ms")),
        match: listOf("match"),
        metrics: listOf("metrics"),
      };
    })),
  }),
});

export const subscribeToClients = changeOperation({
  name: "subscribeToClients",
  route: "POST /cluster/telemetry/{name}",
  tag: "Cluster",
  summary: "Asks clients to report their own metrics",
  description:
    "They appear in `/metrics` and in the dashboard. A subscription with the same name is replaced.",
  needs: [ClusterPermission.ALTER_CONFIGS],
  isBodyOptional: true,
  input: {
    name,
    metrics: optional(list(string({ minLength: 1, maxLength: 255 }), {
      description:
        "A prefix of names, or `*` for all (default: latencies, queue times, errors and rebalances).",
      maxItems: 100,
    })),
    match: optional(list(string({ maxLength: 1_000 }), {
      description: "Only clients that match, such as `client_id=billing-.*` (default: all).",
      maxItems: 6,
    })),
    intervalMs: withDefault(
      integer({
        description: "How often clients report, in milliseconds (default: 30000).",
        minimum: 100,
        maximum: 3_600_000,
      }),
      30_000,
    ),
  },
  async plan(cluster, { name, metrics = [], match = [], intervalMs }) {
    for (const prefix of metrics) checkPrefixes(prefix);
    for (const entry of match) await checkMatch(entry);
    const prefixes = metrics.length === 0 ? DEFAULT_METRICS : metrics.flatMap((text) => parseList(text));
    const configs = [
      { name: "metrics", value: prefixes.map(fullMetricName).join(",") },
      { name: "match", value: match.length === 0 ? null : match.join(",") },
      { name: "interval.ms", value: String(intervalMs) },
    ];
    const action = (await subscriptionNames(cluster)).includes(name) ? "change" : "create";
    return planOf(subscriptionStep(cluster, { action, name }, configs));
  },
});

/** A star inside a prefix is no wildcard, so no metric would match. */
function checkPrefixes(text: string): void {
  const invalid = parseList(text).find((prefix) => prefix !== "*" && prefix.includes("*"));
  if (invalid === undefined) return;
  throw new OperationError("invalid", `invalid metrics "${invalid}": expected a prefix of names, or * alone`);
}

/** A broker stores every pattern that Kafka would store, but it can match only those in RE2 syntax. */
async function checkMatch(entry: string): Promise<void> {
  const invalid = (reason: string) => new OperationError("invalid", `invalid match "${entry}": ${reason}`);
  if (entry.includes(",")) throw invalid("expected one KEY=PATTERN with no comma");
  const pattern = parseClientMatch(entry)?.pattern;
  if (pattern === undefined) throw invalid(`expected KEY=PATTERN, with one of ${CLIENT_TRAITS.join(", ")}`);
  const matcher = await matcherOf(pattern);
  if (typeof matcher !== "function") throw invalid(`the pattern is not in RE2 syntax: ${matcher.problem}`);
}

export const unsubscribeFromClients = changeOperation({
  name: "unsubscribeFromClients",
  route: "DELETE /cluster/telemetry/{name}",
  tag: "Cluster",
  summary: "Deletes a subscription to the metrics of clients",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: { name },
  async plan(cluster, { name }) {
    if (!(await subscriptionNames(cluster)).includes(name)) {
      throw new BrokerError(
        `cannot delete subscription "${name}"`,
        ErrorCode.RESOURCE_NOT_FOUND,
        "there is no such subscription",
      );
    }
    const configs = ["metrics", "match", "interval.ms"].map((name) => ({ name, value: null }));
    return planOf(subscriptionStep(cluster, { action: "delete", name }, configs));
  },
});

function subscriptionStep(
  cluster: Cluster,
  { action, name }: Pick<Change, "action" | "name">,
  configs: readonly ConfigChange[],
) {
  const details = configs.flatMap(({ name, value }) => value === null ? [] : `${name}: ${value}`);
  const send = async (validateOnly: boolean) =>
    mustSucceed(
      `cannot ${action} subscription "${name}"`,
      await alterConfigs(cluster, resourceOf(name), configs, { validateOnly }),
    );
  return step({ action, kind: "subscription", name, details }, () => send(false), () => send(true));
}
