/** `quorum-state`: the epoch, leader and vote that a replica must never forget (KIP-595, KIP-853). */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import type { LeaderEpoch, NodeId } from "../../../common/core/ids.ts";
import { parseUuid, ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { checksumOf, expectChecksum } from "../../log/files/checked_text.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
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
   * Reads the saved quorum state. `logEpoch` is the newest epoch in the metadata log, or 0 if the log is empty. Returns
   * the problem as text if the file is corrupt, if its epoch is below `logEpoch`, or if it is missing although the log
   * has records.
   */
  read(logEpoch: number): QuorumState | string {
    if (!this.#disk.exists(this.#path)) {
      return logEpoch > 0 ? `${this.#path} is missing` : INITIAL_QUORUM_STATE;
    }
    try {
      const state = decodeQuorumState(new TextDecoder().decode(this.#disk.readFile(this.#path)));
      return state.leaderEpoch >= logEpoch ? state : `${this.#path} is older than the metadata log`;
    } catch (error) {
      if (error instanceof DiskError) throw error;
      return `cannot read ${this.#path}: ${messageOf(error)}`;
    }
  }

  /** Writes `state` to the file, and resolves when it is durable. */
  write(state: QuorumState): Promise<void> {
    return this.#disk.writeFileAtomic(this.#path, encodeQuorumState(state));
  }
}

/** Encodes `state` in Kafka's `quorum-state` format, version 1. Kafka and earlier releases ignore the checksum. */
export function encodeQuorumState(state: QuorumState): Uint8Array<ArrayBuffer> {
  const data = {
    leaderId: state.leaderId,
    leaderEpoch: state.leaderEpoch,
    votedId: state.votedKey?.id ?? -1,
    votedDirectoryId: state.votedKey?.directoryId ?? ZERO_UUID,
    data_version: 1,
  };
  return encodeUtf8(JSON.stringify({ ...data, crc32c: checksumOf(JSON.stringify(data)) }));
}

function decodeQuorumState(text: string): QuorumState {
  const { crc32c, ...data }: Record<string, unknown> = JSON.parse(text);
  if (crc32c !== undefined) expectChecksum(JSON.stringify(data), Number(crc32c));
  const version = data["data_version"];
  const leaderId = data["leaderId"] ?? -1;
  const leaderEpoch = data["leaderEpoch"];
  const votedId = data["votedId"] ?? -1;
  const isValid = (version === 0 || version === 1) && isId(leaderId) && isId(votedId) &&
    Number.isSafeInteger(leaderEpoch) && leaderEpoch as number >= 0;
  if (!isValid) throw new DecodeError(`expected version 0 or 1 of a quorum state, got ${text.slice(0, 200)}`);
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
