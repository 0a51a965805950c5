/** The operations on the quorum of controllers. */

import * as client from "../../../client/admin/quorum.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { readableConfigs } from "../configs/known_configs.ts";
import { OperationError } from "../errors.ts";
import { brokerId } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  nullable,
  optional,
  type Schema,
  string,
  struct,
} from "../schema.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";

/** The fields of a voter or an observer. `time` creates the schema of its times. */
export function quorumReplicaFields<Time>(time: (description: string) => Schema<Time>) {
  return {
    id: integer(),
    directoryId: string(),
    isVoter: boolean({ description: "False for an observer." }),
    logEndOffset: nullable(integer({ description: "Null if it has not fetched from this leader." })),
    lag: nullable(
      integer({ description: "How many metadata records it is behind the leader; null if unknown." }),
    ),
    lastFetchMs: time("When it last fetched."),
    lastCaughtUpMs: time("When it last caught up with the leader."),
    isRemoved: boolean({
      description: "It was removed from the cluster, still runs, and waits to be admitted.",
    }),
    endpoint: nullable(struct({ name: string(), host: string(), port: integer() })),
  };
}

export const quorumFields = { leaderId: integer(), leaderEpoch: integer(), highWatermark: integer() };

const quorum = struct({
  ...quorumFields,
  replicas: list(
    struct(
      quorumReplicaFields((text) => integer({ description: `${text} In Unix milliseconds; -1 for never.` })),
    ),
  ),
});
export type Quorum = Infer<typeof quorum>;
export type QuorumReplica = Quorum["replicas"][number];

export const describeQuorum = operation({
  name: "describeQuorum",
  tag: "Cluster",
  summary: "Describes the quorum of controllers as its leader sees it",
  needs: [ClusterPermission.DESCRIBE],
  input: {},
  output: quorum,
  run: (cluster) => client.describeQuorum(cluster),
});

/** Lists the ids of the voters or of the observers for a message. */
export function idsOf({ replicas }: Quorum, { isVoter }: { readonly isVoter: boolean }): string {
  return replicas.filter((one) => one.isVoter === isVoter).map(({ id }) => id).join(", ") || "none";
}

export const addVoter = changeOperation({
  name: "addVoter",
  tag: "Cluster",
  summary: "Makes an observing controller a voter",
  needs: [ClusterPermission.ALTER],
  input: {
    node: brokerId,
    address: optional(
      struct(
        { host: string({ maxLength: 255 }), port: integer({ minimum: 1, maximum: 65_535 }) },
        { description: "The address of the controller, if the cluster does not know it." },
      ),
    ),
  },
  async plan(cluster, { node, address }) {
    const quorum = await client.describeQuorum(cluster);
    const replica = quorum.replicas.find(({ id }) => id === node);
    if (replica === undefined) {
      throw new OperationError(
        "missing",
        `node ${node} is not an observer of the quorum; its observers are: ${
          idsOf(quorum, { isVoter: false })
        }`,
        'Start one with "sluice controller --join HOST:PORT".',
      );
    }
    if (replica.isVoter) throw new OperationError("conflict", `node ${node} is already a voter`);
    const name = quorum.replicas.find((one) => one.endpoint !== null)?.endpoint?.name ?? "CONTROLLER";
    const endpoint = address === undefined ? replica.endpoint : { name, ...address };
    if (endpoint === null) {
      throw new OperationError(
        "invalid",
        `the address of controller ${node} is unknown; pass --address HOST:PORT`,
      );
    }
    return planOf(needing(
      [ClusterPermission.ALTER],
      step(
        { action: "create", kind: "voter", name: String(node), details: [formatAddress(endpoint)] },
        () => client.addVoter(cluster, replica, [endpoint]),
      ),
    ));
  },
});

/** Whether a running node will become a voter by itself when only two are left. */
async function hasSpareController(cluster: Cluster, { replicas }: Quorum): Promise<boolean> {
  await cluster.refresh([]);
  for (const { id, isVoter, isRemoved } of replicas) {
    if (isVoter || isRemoved || !cluster.brokers.has(id)) continue;
    const configs = await readableConfigs(cluster, { type: ConfigResourceType.BROKER, name: String(id) }, id);
    const valueOf = (name: string) => configs?.find((one) => one.name === name)?.value;
    const joins = valueOf("controller.quorum.auto.join.enable") === "true";
    if (joins && valueOf("process.roles")?.includes("controller")) return true;
  }
  return false;
}

/** The step that removes a node from the voters. Throws when the node is not a voter, or is the last voter. */
export async function voterRemovalStep(cluster: Cluster, quorum: Quorum, node: number): Promise<Step> {
  const voters = quorum.replicas.filter(({ isVoter }) => isVoter);
  const replica = voters.find(({ id }) => id === node);
  if (replica === undefined) {
    throw new OperationError(
      "missing",
      `node ${node} is not a voter; the voters are ${idsOf(quorum, { isVoter: true })}`,
    );
  }
  if (voters.length === 1) {
    throw new OperationError("conflict", `cannot remove node ${node}: it is the only voter`);
  }
  const rest = voters.filter((one) => one !== replica).map(({ id }) => id).sort((a, b) => a - b);
  const warning =
    `only the voters ${rest.join(" and ")} remain, and the quorum stops when either of them fails; ` +
    'add a third controller, or leave one voter with "sluice cluster quorum remove NODE"';
  return needing(
    [ClusterPermission.ALTER],
    step(
      {
        action: "delete",
        kind: "voter",
        name: String(node),
        details: [],
        ...rest.length === 2 && !await hasSpareController(cluster, quorum) && { warning },
      },
      () => client.removeVoter(cluster, replica),
    ),
  );
}

export const removeVoter = changeOperation({
  name: "removeVoter",
  tag: "Cluster",
  summary: "Removes a controller from the voters",
  needs: [ClusterPermission.ALTER],
  input: { node: brokerId },
  plan: async (cluster, { node }) =>
    planOf(await voterRemovalStep(cluster, await client.describeQuorum(cluster), node)),
});
