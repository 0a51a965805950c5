/** The operation that waits until a group has its members or has caught up. It uses only Kafka's protocol. */

import type { Cluster } from "../../../client/cluster.ts";
import { isConnectionError, isRetriable } from "../../../client/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { within } from "../../../common/platform/time/within.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { OperationError } from "../errors.ts";
import { groupId, topicName } from "../fields.ts";
import { findGroup } from "../groups/describe.ts";
import { operation } from "../operation.ts";
import { type Infer, integer, list, nullable, optional, string, struct, withDefault } from "../schema.ts";
import { TEST_CONTROLS } from "./each_broker.ts";
import { lagWithin, unmetMembership } from "./group_conditions.ts";

const POLLING = { backoffMs: 10, maxBackoffMs: 100 };
export const MAX_WAIT_MS = 86_400_000;

interface Wanted {
  readonly group: string;
  readonly members?: number | undefined;
  readonly lag?: number | undefined;
  readonly topics?: readonly string[] | undefined;
}

const reachedState = struct({
  groupId: string(),
  state: string({ description: "`Dead` if the group does not exist." }),
  members: integer(),
  lag: nullable(integer({ description: "Null unless the input has `lag` or `topics`." })),
});

export const waitForGroup = operation({
  name: "waitForGroup",
  route: "GET /consumer-groups/{group}/wait",
  tag: TEST_CONTROLS,
  summary: "Waits until a group has a number of members, has caught up, or both",
  description:
    "Without `members`, `lag` and `topics`, it waits for a stable group with any members. At the timeout it fails with status 409, and says what it was still waiting for.",
  needs: [GroupPermission.DESCRIBE],
  input: {
    group: groupId,
    members: optional(integer({
      description:
        "Wait until the group is stable with exactly this many members, and all its partitions are assigned.",
      minimum: 0,
    })),
    lag: optional(integer({
      description: "Wait until the group's committed offsets are at most this far behind in total.",
      minimum: 0,
    })),
    topics: optional(list(topicName, {
      description:
        "Topics that the group must have consumed, even if no member subscribes to them now. With these, `lag` is 0 by default.",
      maxItems: 10_000,
    })),
    timeoutMs: withDefault(integer({ minimum: 1, maximum: MAX_WAIT_MS }), 30_000),
  },
  output: reachedState,
  waitsFor: "coordinator",
  awaitsCondition: true,
  async run(cluster, { timeoutMs, ...wanted }) {
    const control = cluster.forTestControls;
    let unmet = "the brokers did not respond";
    let isOver = false;
    const poll = async () => {
      const retries = new Retries(control.options, POLLING);
      do {
        const result = await check(control, wanted);
        if (typeof result !== "string") return result;
        unmet = result;
      } while (!isOver && await retries.next());
      return null;
    };
    const reached = await within(control.options.timers, timeoutMs, poll()).finally(() => isOver = true);
    if (reached !== null) return reached;
    throw new OperationError(
      "unmet",
      `timed out after ${timeoutMs} ms waiting for group "${wanted.group}": ${unmet}`,
    );
  },
});

/** Returns the group's state if it is as wanted, and otherwise a sentence that says what is missing. */
async function check(cluster: Cluster, wanted: Wanted): Promise<Infer<typeof reachedState> | string> {
  const { group, members, topics = [], lag = topics.length > 0 ? 0 : undefined } = wanted;
  try {
    const description = await findGroup(cluster, group);
    if (description === null) {
      const isReached = members === 0 && lag === undefined;
      return isReached ? { groupId: group, state: "Dead", members, lag: null } : "there is no such group";
    }
    const checksMembers = members !== undefined || lag === undefined;
    const unmet = checksMembers ? await unmetMembership(cluster, description, members) : null;
    if (unmet !== null) return unmet;
    const found = lag === undefined ? null : await lagWithin(cluster, description, { maxLag: lag, topics });
    if (typeof found === "string") return found;
    return { groupId: group, state: description.state, members: description.members.length, lag: found };
  } catch (error) {
    // Tests restart brokers while they wait.
    if (cluster.isClosed || !(isRetriable(error) || isConnectionError(error))) throw error;
    return messageOf(error);
  }
}
