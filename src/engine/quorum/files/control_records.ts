/** Converts the control records of the metadata log and of snapshots between raft's types and bytes. */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import type { NodeId, Offset } from "../../../common/core/ids.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import {
  kRaftVersionRecord,
  leaderChangeMessage,
  snapshotFooterRecord,
  snapshotHeaderRecord,
  votersRecord,
} from "../../../common/protocol/records/control.ts";
import type { Encodable, Message } from "../../../common/protocol/schema.ts";
import type { ControlRecord } from "../../raft/step.ts";
import type { KRaftVersionAt, Voter, VotersAt } from "../../raft/types.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import {
  controlKey,
  type ControlRecordType,
  readControlKey,
} from "../../../common/records/control_record.ts";
import { recordsOf } from "../../../common/records/record.ts";

/** The key and value bytes of a control record. */
export interface EncodedControlRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** All control records are written in version 0, as in Kafka 4.4. The version is the first field of each record. */
const VERSION = 0;

function encode<M extends Message>(
  type: ControlRecordType,
  message: M,
  value: Encodable<M>,
): EncodedControlRecord {
  const writer = new ByteWriter(128);
  codecOf(message, VERSION).encode(writer, value);
  return { key: controlKey(type), value: writer.toBytes() };
}

/** Encodes a control record that raft wants to append. */
export function encodeControlRecord(record: ControlRecord): EncodedControlRecord {
  switch (record.type) {
    case "leaderChange":
      return encode("LeaderChange", leaderChangeMessage, {
        version: VERSION,
        leaderId: record.leaderId,
        voters: record.voters.map((voter) => ({ voterId: voter.id })),
        grantingVoters: record.grantingVoters.map((voter) => ({ voterId: voter.id })),
      });
    case "kraftVersion":
      return encode("KRaftVersion", kRaftVersionRecord, {
        version: VERSION,
        kRaftVersion: record.kraftVersion,
      });
    case "voters":
      return encode("KRaftVoters", votersRecord, {
        version: VERSION,
        voters: record.voters.map((voter) => ({
          voterId: voter.id,
          voterDirectoryId: voter.directoryId,
          endpoints: voter.endpoints,
          kRaftVersionFeature: {
            minSupportedVersion: voter.minKRaftVersion,
            maxSupportedVersion: voter.maxKRaftVersion,
          },
        })),
      });
  }
}

/** The first record of a snapshot. */
export function snapshotHeader(lastContainedLogTimestamp: number): EncodedControlRecord {
  return encode("SnapshotHeader", snapshotHeaderRecord, { version: VERSION, lastContainedLogTimestamp });
}

/** The last record of a snapshot. A snapshot without it is incomplete. */
export function snapshotFooter(): EncodedControlRecord {
  return encode("SnapshotFooter", snapshotFooterRecord, { version: VERSION });
}

/** The content of the control records in a range of the log, as raft needs it. */
export interface ControlSummary {
  readonly voterSets: VotersAt[];
  readonly kraftVersions: KRaftVersionAt[];
  /** Whether a snapshot header record was found. */
  hasHeader: boolean;
  hasFooter: boolean;
}

export function emptyControlSummary(): ControlSummary {
  return { voterSets: [], kraftVersions: [], hasHeader: false, hasFooter: false };
}

/**
 * Adds the records of a control batch to `summary`, skipping unknown record types. Throws DecodeError if the batch is
 * corrupt.
 */
export function summarizeControlBatch(batch: BatchView, summary: ControlSummary): void {
  for (const record of recordsOf(batch)) {
    const offset = record.offset as Offset;
    const reader = new ByteReader(record.value ?? new Uint8Array(0));
    switch (readControlKey(record.key).type) {
      case "KRaftVoters":
        summary.voterSets.push({
          offset,
          voters: codecOf(votersRecord, VERSION).decode(reader).voters.map(asVoter),
        });
        break;
      case "KRaftVersion":
        summary.kraftVersions.push({
          offset,
          version: codecOf(kRaftVersionRecord, VERSION).decode(reader).kRaftVersion,
        });
        break;
      case "SnapshotHeader":
        summary.hasHeader = true;
        break;
      case "SnapshotFooter":
        summary.hasFooter = true;
        break;
      default:
    }
  }
}

type WireVoter = {
  voterId: number;
  voterDirectoryId: Voter["directoryId"];
  endpoints: Voter["endpoints"];
  kRaftVersionFeature: { minSupportedVersion: number; maxSupportedVersion: number };
};

function asVoter(voter: WireVoter): Voter {
  return {
    id: voter.voterId as NodeId,
    directoryId: voter.voterDirectoryId,
    endpoints: voter.endpoints.map(({ name, host, port }) => ({ name, host, port })),
    minKRaftVersion: voter.kRaftVersionFeature.minSupportedVersion,
    maxKRaftVersion: voter.kRaftVersionFeature.maxSupportedVersion,
  };
}
