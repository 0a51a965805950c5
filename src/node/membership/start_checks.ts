/** Refuses the start of a node that would harm its cluster: a copy of a running node, or a node that lacks a role. */

import { UnreachableError } from "../../client/errors.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { counted } from "../../common/core/text/amounts.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { unregisterBroker } from "../../common/protocol/messages/64_unregister_broker.ts";
import { unregisterController } from "../../common/protocol/messages/94_unregister_controller.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import type { QuorumPart } from "../quorum_part.ts";
import { type ClusterSearchOptions, findCluster, identify } from "./cluster_search.ts";
import type { Membership } from "./membership.ts";

/** How long a node waits for the newest metadata, before it judges its roles by its own log. */
const CATCH_UP_MS = 10_000;

/** Throws {@link UsageError} if the node that last used this directory's content still runs. */
export async function checkOriginalStopped(
  { existing, notes: { address } }: Membership,
  { directory, search }: { readonly directory: string; readonly search: ClusterSearchOptions },
): Promise<void> {
  if (existing === null || address === undefined) return;
  if (await identify(address, existing.nodeId, search) !== existing.clusterId) return;
  throw new UsageError(
    `"${directory}" is a copy of node ${existing.nodeId}, which is running at ${
      formatAddress(address)
    }; the copy ` +
      "would take its place in the cluster. To move that node, stop it and copy its directory again. To add a node, " +
      "give it an empty directory. To test a restore, use a network from which the cluster cannot be reached",
  );
}

interface RoleCheck {
  readonly id: NodeId;
  readonly membership: Membership;
  /** Whether a log directory was once used by a broker. */
  readonly hadLogs: boolean;
  readonly search: ClusterSearchOptions;
}

/**
 * Throws {@link UsageError} if the cluster relies on a role that the node no longer has. The quorum must have been
 * started, because the operator may have followed the advice while the node was stopped.
 */
export async function checkRoles(quorum: MetadataQuorum, check: RoleCheck): Promise<void> {
  const { id, membership: { roles, joining }, hadLogs } = check;
  const isVoter = () => quorum.voters.some((voter) => voter.id === id);
  if (!roles.includes("controller") && (isVoter() || joining?.voterIds.has(id))) {
    if (await catchUp(quorum, check) && !isVoter()) return;
    throw new UsageError(
      `node ${id} is a voter of the quorum, but its roles do not include controller; start it with ` +
        `"--roles broker,controller", or first run "sluice cluster quorum remove ${id}"`,
    );
  }
  if (roles.includes("broker") || !hadLogs || replicasOn(await quorum.readAll(), id) === 0) return;
  await catchUp(quorum, check);
  const count = replicasOn(await quorum.readAll(), id);
  if (count === 0) return;
  throw new UsageError(
    `node ${id} has ${
      counted(count, "replica")
    }, but its roles do not include broker; start it with its former ` +
      `roles, and run "sluice cluster drain ${id}" first`,
  );
}

function replicasOn({ topics }: MetadataImage, id: NodeId): number {
  return [...topics.byId.values()].flatMap(({ partitions }) => partitions)
    .filter(({ replicas }) => replicas.includes(id)).length;
}

/** Waits until the node has applied what the active controller has committed by now. Returns whether it has. */
async function catchUp(quorum: MetadataQuorum, { membership, search }: RoleCheck): Promise<boolean> {
  const known = [
    ...quorum.voters.flatMap(({ endpoints }) => endpoints.slice(0, 1)),
    ...membership.controllers,
  ];
  const facts = await findCluster(known, CATCH_UP_MS, search).catch((error) => {
    if (error instanceof UnreachableError) return null;
    throw error;
  });
  if (facts === null) return false;
  const retries = new Retries(search, { backoffMs: 20, maxBackoffMs: 200 });
  while (quorum.image.offset + 1 < facts.highWatermark) {
    if (!retries.isWithin(CATCH_UP_MS)) return false;
    await retries.next();
  }
  return true;
}

/**
 * Removes the registration for a role that the node has given up. The cluster would otherwise show a broker that is
 * down, or wait for a controller to become a voter. Resolves when the registration is gone.
 */
export async function unregisterFormerRole(part: QuorumPart, check: RoleCheck): Promise<void> {
  const { id, membership: { roles }, hadLogs, search: { logger } } = check;
  const { quorum } = part.member;
  const wasBroker = !roles.includes("broker") && hadLogs && (await quorum.readAll()).brokers.has(id);
  const wasController = !roles.includes("controller") && quorum.image.controllers.has(id);
  if (!wasBroker && !wasController || !await catchUp(quorum, check)) return;
  // An empty broker may have got a replica while it was stopped.
  if (wasBroker && replicasOn(quorum.image, id) > 0) return await checkRoles(quorum, check);
  const sent = wasBroker
    ? part.sendToLeader(unregisterBroker, { brokerId: id })
    : part.sendToLeader(unregisterController, { controllerId: id });
  const reason = await sent.then(
    ({ errorCode }) => errorCode === ErrorCode.NONE ? null : errorInfo(errorCode).name,
    messageOf,
  );
  if (reason !== null) {
    logger.info("the registration for a former role stays until the next start", { reason });
  }
}
