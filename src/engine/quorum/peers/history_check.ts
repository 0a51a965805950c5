/**
 * Detects that the leader's metadata log has different records at the same epochs and offsets as this node's log. It
 * then throws {@link OtherHistoryError}, which stops the node. The raft driver sends every request through this class,
 * and calls it before each truncation.
 *
 * Raft compares logs by epoch and offset, which is safe only while no voter loses data. A controller that is restored
 * from a backup uses the epochs and offsets of the lost history again, and no other voter may be left to notice. So an
 * observer compares its last batch with the leader's before it fetches, and again after a failed or diverging fetch. A
 * voter compares it once after its start, because the others may have been restored or recovered without its records
 * meanwhile; later comparisons would delay failovers.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import { NO_NODE, type Offset, offset } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { EffectOf } from "../../raft/step.ts";
import type { FetchRequest } from "../../raft/messages.ts";
import type { Raft } from "../../raft/raft.ts";
import { BatchCursor, verifyBatch } from "../../../common/records/batch.ts";
import { OtherHistoryError } from "../files/commit_mark.ts";
import type { MetadataLog } from "../files/metadata_log.ts";
import type { PeerResponse } from "./peer_requests.ts";

type Ask = (effect: EffectOf<"send">) => Promise<PeerResponse | null>;

interface HistoryCheckParts {
  readonly raft: Pick<Raft, "isVoter" | "role" | "voters">;
  readonly log: Pick<MetadataLog, "read" | "startOffset" | "endOffset" | "directory">;
  readonly ask: Ask;
}

export class HistoryCheck {
  readonly #parts: HistoryCheckParts;
  #isCompared = false;

  constructor(parts: HistoryCheckParts) {
    this.#parts = parts;
  }

  /**
   * Sends a request to a peer. If a comparison is due, an extra Fetch for this node's last batch precedes a Fetch.
   * Rejects with {@link OtherHistoryError}, or as `ask` does.
   */
  async ask(effect: EffectOf<"send">): Promise<PeerResponse | null> {
    const { raft, ask } = this.#parts;
    const { request } = effect;
    if (request.type !== "fetch" || (raft.isVoter && this.#isCompared)) return await ask(effect);
    const isVoterSearching = raft.isVoter && raft.role !== "follower";
    const isDue = !this.#isCompared && request.fetchOffset > this.#parts.log.startOffset;
    this.#isCompared = false;
    if (isDue) {
      // The offset may be inside a batch, so the leader must not take it for a voter's progress.
      const replicaKey = raft.isVoter ? { ...request.replicaKey, id: NO_NODE } : request.replicaKey;
      const last = { ...request, replicaKey, fetchOffset: offset(request.fetchOffset - 1), maxWaitMs: 0 };
      const reply = await ask({ ...effect, request: last });
      if (reply === null) return null;
      if (reply.response.errorCode !== ErrorCode.NONE) {
        // The request itself tells a voter that has lost records where this log ends.
        return isVoterSearching ? await ask(effect) : this.#checkEpoch(effect.to, request, reply);
      }
      if (reply.bytes !== null) await this.#compare(last, reply.bytes);
    }
    const reply = await ask(effect);
    const response = reply?.response;
    this.#isCompared = response?.type === "fetch" && response.errorCode === ErrorCode.NONE &&
      response.divergingEpoch === null;
    return reply && this.#checkEpoch(effect.to, request, reply);
  }

  /**
   * Rejects with {@link OtherHistoryError} if a truncation to `endOffset` would split a batch. Within one history, an
   * epoch ends between two batches on every node.
   */
  async checkBoundary(endOffset: Offset): Promise<void> {
    const { log } = this.#parts;
    if (endOffset >= log.endOffset) return;
    const own = await this.#batchAt(endOffset);
    if (!own.next() || own.baseOffset >= endOffset) return;
    throw new OtherHistoryError(log.directory, `it has other records at offset ${endOffset}`);
  }

  /**
   * Throws if the leader reports divergence within its own epoch, because it wrote all records of that epoch. Also
   * throws if the only voter leads an older epoch than this log has, which is possible only after a restore.
   */
  #checkEpoch(peer: number, { lastFetchedEpoch }: FetchRequest, reply: PeerResponse): PeerResponse {
    const { response } = reply;
    const { leaderId, leaderEpoch } = response;
    if (response.type === "fetch" && response.divergingEpoch !== null && leaderEpoch === lastFetchedEpoch) {
      throw new OtherHistoryError(
        this.#parts.log.directory,
        `they are of epoch ${leaderEpoch}, which it leads`,
      );
    }
    const { voters } = this.#parts.raft;
    const isOnlyVoter = voters.length === 1 && voters[0]!.id === peer;
    if (!isOnlyVoter || leaderId !== peer || leaderEpoch >= lastFetchedEpoch) return reply;
    throw new OtherHistoryError(
      this.#parts.log.directory,
      `it leads epoch ${leaderEpoch}, and this node has records of epoch ${lastFetchedEpoch}`,
    );
  }

  /**
   * Throws if the CRC of the leader's batch differs from that of the local batch. A leader's batch of a later epoch is
   * no conflict: this node's batch was then never committed, and Raft removes it.
   */
  async #compare({ fetchOffset, lastFetchedEpoch }: FetchRequest, bytes: Uint8Array): Promise<void> {
    const { log } = this.#parts;
    const own = await this.#batchAt(fetchOffset);
    const theirs = new BatchCursor(bytes);
    if (!own.next() || !theirs.next() || verifyBatch(bytes, theirs.at) !== null) return;
    // Another leader may have replaced this node's batch while the response was on its way.
    if (own.partitionLeaderEpoch !== lastFetchedEpoch) return;
    if (theirs.partitionLeaderEpoch > lastFetchedEpoch || theirs.crc === own.crc) return;
    throw new OtherHistoryError(log.directory, `it has other records at offset ${fetchOffset}`);
  }

  async #batchAt(at: Offset): Promise<BatchCursor> {
    try {
      return new BatchCursor(
        await this.#parts.log.read(at, { upTo: this.#parts.log.endOffset, maxBytes: 1 }),
      );
    } catch (error) {
      // A corrupt batch proves nothing. The next start reports and repairs it.
      if (error instanceof DecodeError) return new BatchCursor(new Uint8Array(0));
      throw error;
    }
  }
}
