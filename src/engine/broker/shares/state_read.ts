/**
 * Reads the stored state of a share partition, for its leader. If the state is missing although a group member is
 * assigned the partition, initializes it again at the log start offset, so all records are redelivered.
 *
 * The group coordinator records which states it has initialized, and never repeats that. A power failure or an unclean
 * election can lose the state while that record survives.
 */

import {
  type LeaderLog,
  type ShareKey,
  stateError,
  type StateResponse,
} from "../../coordinator/share/state_requests.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Partition } from "../replica/partition.ts";
import type { Shares } from "./shares.ts";

/** How many of the log's latest leader epochs the share coordinator gets, to compare its state with. */
const MAX_SENT_EPOCHS = 100;

interface Reader {
  readonly key: ShareKey;
  readonly partition: Partition;
  closeIfDeposed(): unknown;
  warn(message: string, fields: { readonly offset: number }): void;
}

/** Whether the share coordinator has no state. The leader's requests are otherwise always valid. */
export function isUninitialized({ errorCode }: StateResponse): boolean {
  return errorCode === ErrorCode.INVALID_REQUEST;
}

export async function readState(
  { states, leaders }: Pick<Shares, "states" | "leaders">,
  reader: Reader,
  leaderEpoch: number,
): Promise<StateResponse> {
  const { key, partition } = reader;
  const isWanted = () => reader.closeIfDeposed() === null;
  const read = () => states.ask(key, { type: "read", leaderEpoch, log: leaderLogOf(partition) }, isWanted);
  const stored = await read();
  if (!isUninitialized(stored)) return stored;
  const isAssigned = await leaders.isAssigned(key);
  if (isAssigned === false) return stored;
  if (isAssigned === null || !isWanted()) return stateError(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const startOffset = partition.reportedStartOffset;
  // The client retries until the remote segments are listed. Storing -1 would apply `share.auto.offset.reset`.
  if (startOffset < 0) return stateError(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  // Groups use epochs from 1 on, so this replaces no state that the group has made meanwhile.
  const made = await states.ask(key, { type: "initialize", stateEpoch: 0, startOffset }, isWanted);
  if (made.errorCode !== ErrorCode.NONE) return made;
  reader.warn("the state of a share group is lost; the group gets all records of the partition again", {
    offset: startOffset,
  });
  return await read();
}

function leaderLogOf({ log }: Partition): LeaderLog {
  return { endOffset: log.logEndOffset, epochs: log.epochs.entries.slice(-MAX_SENT_EPOCHS) };
}
