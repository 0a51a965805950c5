/**
 * The new leader's half of a planned change of leader: it copies the records that the old leader acknowledged with
 * acks=1 and that no follower had fetched yet. Kafka loses these records. The repair loop in corrupt_replicas.ts calls
 * {@link takeOver} until the handover ends.
 */

import type { Partition } from "../replica/partition.ts";
import type { CorruptReplicasParts } from "./corrupt_replicas.ts";
import { copyEnds } from "./end_check.ts";
import { commonEnd, historyOf } from "./other_replicas.ts";

/**
 * Makes one attempt to copy the end of the predecessor's log. The partition begins to lead when that has succeeded,
 * when the predecessor is gone, or when the time for a handover is over. Throws DiskError.
 */
export async function takeOver(
  { others, isAlive, clock, logger }: Pick<CorruptReplicasParts, "others" | "isAlive" | "clock" | "logger">,
  partition: Partition,
): Promise<void> {
  const { role: { predecessor }, state, localId, log } = partition;
  if (predecessor === null) return;
  const { id, untilMs } = predecessor;
  const endBefore = log.logEndOffset;
  // A stopping leader is fenced during the handover, and still responds. So it is asked once more after that.
  const wasAlive = isAlive(id);
  const { responses: [response], compared } = await copyEnds(others, partition, [id]);
  if (compared.length === 0 && wasAlive && clock.monotonicMs() < untilMs) return;
  // A predecessor that never began its epoch may lack the last records of the leader before it.
  if (response?.epochs.at(-1)?.epoch !== state.leaderEpoch - 1) {
    await copyEnds(others, partition, state.isr.filter((one) => one !== id && one !== localId));
  }
  if (partition.role.predecessor !== predecessor) return;
  if (compared.length === 0) {
    // As after a failover, only the predecessor knows whether it had any. After a clean stop, it warns and keeps them.
    logger.info("began to lead without the last records of the previous leader, if it had any", {
      partition: log.name,
      previous: id,
      offset: log.logEndOffset,
    });
  } else if (log.logEndOffset !== endBefore) {
    // Tells the predecessor that it may stop, or delete its log.
    void others.ask(partition, id, { offset: log.logEndOffset, maxBytes: 0 });
  }
  if (response !== undefined && !log.isBusy) {
    // If the predecessor stops, too few replicas may remain in sync to commit its last records again.
    const committed = Math.min(
      response.highWatermark,
      commonEnd(historyOf(partition), response),
      partition.localEndOffset,
    );
    partition.onLeaderHighWatermark(committed);
  }
  partition.role.onTookOver();
}
