/** The operations on the feature levels of a cluster (KIP-584). */

import * as client from "../../../client/admin/features.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { KRAFT_VERSION } from "../../../common/metadata/features.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { changeOperation, operation } from "../operation.ts";
import { batch } from "../plan.ts";
import { boolean, integer, list, optional, string, struct, withDefault } from "../schema.ts";

async function featuresOf(cluster: Cluster): Promise<client.Feature[]> {
  const features = await client.describeFeatures(cluster);
  if (features.length > 0) return features;
  throw new OperationError(
    "missing",
    "this cluster has no feature levels, which need Kafka 3.3 or later in KRaft mode",
  );
}

export const describeFeatures = operation({
  name: "describeFeatures",
  tag: "Cluster",
  summary:
    "Lists the features of a cluster, such as metadata.version, with their level and the highest one that " +
    "all running brokers support",
  needs: [],
  input: {},
  output: list(struct({
    name: string(),
    level: integer({ description: "0 while the feature is off." }),
    supportedLevel: integer({ description: "The highest level that all running brokers support." }),
  })),
  run: featuresOf,
});

export const upgradeFeatures = changeOperation({
  name: "upgradeFeatures",
  tag: "Cluster",
  summary: "Raises feature levels",
  description: "An earlier release may not start afterwards.",
  needs: [ClusterPermission.ALTER],
  input: {
    levels: optional(list(string({ maxLength: 255 }), {
      description: "`FEATURE=LEVEL`, or `FEATURE` for its highest level. By default all but `kraft.version`.",
      minItems: 1,
      maxItems: 100,
    })),
    dryRun: withDefault(boolean({ description: "Only check the changes." }), false),
  },
  output: list(struct({ name: string(), from: integer(), to: integer() })),
  isDryRun: ({ dryRun }) => dryRun,
  async plan(cluster, { levels }) {
    const features = await featuresOf(cluster);
    const wanted = levels ??
      features.filter((one) => one.name !== KRAFT_VERSION && one.supportedLevel > one.level).map((
        { name },
      ) => name);
    const raised = wanted.map((text) => namedChange(text, features)).filter(({ from, to }) => from !== to);
    const changes = raised.map(({ name, from, to }): Change => (
      { action: "change", kind: "feature", name, details: [`level: ${from} -> ${to}`] }
    ));
    const send = async (validateOnly: boolean) => {
      await client.raiseFeatures(cluster, new Map(raised.map(({ name, to }) => [name, to])), {
        validateOnly,
      });
      return raised.map(() => null);
    };
    return { steps: batch(changes, () => send(false), { check: () => send(true) }), output: () => raised };
  },
});

/** Parses `FEATURE=LEVEL` into a level change. `FEATURE` alone means the highest supported level. */
function namedChange(text: string, features: readonly client.Feature[]) {
  const [, name, level] = /^([^=]*)(?:=(.*))?$/s.exec(text)!;
  const feature = features.find((one) => one.name === name);
  if (feature === undefined) {
    throw new UsageError(
      `unknown feature "${name}"; expected one of ${features.map((one) => one.name).join(", ")}`,
    );
  }
  const to = level === undefined ? feature.supportedLevel : /^\d+$/.test(level) ? Number(level) : NaN;
  if (to >= feature.level && to <= feature.supportedLevel) {
    return { name: feature.name, from: feature.level, to };
  }
  throw new UsageError(
    `invalid feature level in "${text}"; expected a level between ${feature.level} (current) and ` +
      `${feature.supportedLevel} (highest supported)`,
  );
}
