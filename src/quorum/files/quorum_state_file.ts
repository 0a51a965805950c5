/** `quorum-state`: the epoch, leader and vote that a replica must never forget (KIP-595, KIP-853). */

import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { DecodeError } from "../../core/errors.ts";
import type { LeaderEpoch, NodeId } from "../../core/ids.ts";
import { parseUuid, ZERO_UUID } from "../../core/bytes/uuid.ts";
import type { Disk } from "../../platform/disk.ts";
import { INITIAL_QUORUM_STATE, type QuorumState } from "../../raft/types.ts";

const QUORUM_STATE = "quorum-state";

export class QuorumStateFile {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/${QUORUM_STATE}`;
  }

  /**
   * Reads the saved quorum state. Throws {@link DecodeError} if the file is corrupt, because the node must not vote
   * without knowing its earlier vote.
   */
  read(): QuorumState {
    if (!this.#disk.exists(this.#path)) return INITIAL_QUORUM_STATE;
    return decodeQuorumState(this.#path, new TextDecoder().decode(this.#disk.readFile(this.#path)));
  }

  /** Writes `state` to the file, and resolves when it is durable. */
  write(state: QuorumState): Promise<void> {
    return this.#disk.writeFileAtomic(this.#path, encodeQuorumState(state));
  }
}

/** Encodes `state` in Kafka's `quorum-state` format, version 1. */
export function encodeQuorumState(state: QuorumState): Uint8Array<ArrayBuffer> {
  return encodeUtf8(JSON.stringify({
    leaderId: state.leaderId,
    leaderEpoch: state.leaderEpoch,
    votedId: state.votedKey?.id ?? -1,
    votedDirectoryId: state.votedKey?.directoryId ?? ZERO_UUID,
    data_version: 1,
  }));
}

function decodeQuorumState(path: string, text: string): QuorumState {
  let data: Record<string, unknown>;
  try {
    data = JSON.parse(text);
  } catch {
    throw new DecodeError(`cannot read ${path}: it is not JSON`);
  }
  const version = data["data_version"];
  const leaderId = data["leaderId"] ?? -1;
  const leaderEpoch = data["leaderEpoch"];
  const votedId = data["votedId"] ?? -1;
  const isValid = (version === 0 || version === 1) && isId(leaderId) && isId(votedId) &&
    Number.isSafeInteger(leaderEpoch) && leaderEpoch as number >= 0;
  if (!isValid) {
    throw new DecodeError(`cannot read ${path}: expected version 0 or 1 of a quorum state, got ${text}`);
  }
  const directoryId = parseUuid(String(data["votedDirectoryId"] ?? ZERO_UUID));
  return {
    leaderId: leaderId as NodeId,
    leaderEpoch: leaderEpoch as LeaderEpoch,
    votedKey: votedId === -1 ? null : { id: votedId as NodeId, directoryId },
  };
}

function isId(value: unknown): boolean {
  return Number.isSafeInteger(value) && value as number >= -1;
}
