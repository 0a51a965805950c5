/** Tells the operator that this node is still running although it was removed from the cluster. */

import type { NodeId } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { isRemoved } from "../../common/metadata/removed_nodes.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";

/** The first log message waits this long, because a starting node may replay a removal that was cancelled later. */
const CHECK_MS = 1_000;
/** The operator who has removed a node gets this long to stop or readmit it. */
const WARN_AFTER_MS = 60_000;
const MESSAGE = "this node was removed from its cluster and is waiting to be admitted again";

/** Returns a function that stops watching. */
export function watchRemoval(
  quorum: MetadataQuorum,
  parts: Pick<Platform, "clock" | "timers"> & { readonly id: NodeId; readonly logger: Logger },
): () => void {
  const { id } = parts;
  const help = `stop it, or run "sluice cluster remove ${id} --cancel"`;
  const notices = new WarningLimiter(parts);
  const warnings = new WarningLimiter(parts, { afterMs: WARN_AFTER_MS });
  let timer: Timer | null = null;
  const report = () => {
    notices.warn(MESSAGE, { help }, { level: "info" });
    warnings.warn(MESSAGE, { help });
  };
  const check = () => {
    if (isRemoved(quorum.image, id)) {
      timer ??= every(parts, CHECK_MS, report);
      return;
    }
    timer?.cancel();
    timer = null;
    notices.clear();
    warnings.reset();
  };
  check();
  const unwatch = quorum.onImage(check);
  return () => {
    unwatch();
    timer?.cancel();
  };
}
