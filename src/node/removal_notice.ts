/** Logs why a removed node waits, and how to admit it again. */

import type { NodeId } from "../core/ids.ts";
import type { Logger } from "../core/logger.ts";
import { isRemoved } from "../metadata/removed_nodes.ts";
import type { QuorumMember } from "./quorum_member.ts";

export function tellRemoval(member: QuorumMember, id: NodeId, logger: Logger): void {
  let wasRemoved = false;
  const look = (image: QuorumMember["quorum"]["image"]) => {
    const isOut = isRemoved(image, id);
    if (isOut && !wasRemoved) {
      const help = `stop it, start it with --join HOST:PORT, or run "sluice cluster remove ${id} --cancel"`;
      logger.warn("this node was removed from its cluster and is waiting to be admitted again", { help });
    }
    wasRemoved = isOut;
  };
  look(member.quorum.image);
  member.quorum.onImage(look);
}
