/**
 * Control records: transaction markers and KRaft control records. The key (version int16, type int16) identifies the
 * type.
 */

import { ByteReader, ByteWriter } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";

/** The control record types. The array index is the type id in the record key (KIP-98, KIP-595, KIP-630, KIP-853). */
export const controlRecordTypes = [
  "Abort",
  "Commit",
  "LeaderChange",
  "SnapshotHeader",
  "SnapshotFooter",
  "KRaftVersion",
  "KRaftVoters",
] as const;
export type ControlRecordType = (typeof controlRecordTypes)[number];

export interface ControlRecordKey {
  readonly version: number;
  /** The record type; undefined for a type that this program does not know. Readers skip such records. */
  readonly type: ControlRecordType | undefined;
}

/** Reads the key of a control record; throws {@link DecodeError} when it is not a control key. */
export function readControlKey(key: Uint8Array | null): ControlRecordKey {
  if (key === null || key.length < 4) {
    throw new DecodeError("cannot read control record: its key is shorter than 4 bytes");
  }
  const reader = new ByteReader(key);
  const version = reader.readInt16();
  if (version < 0) throw new DecodeError(`cannot read control record: invalid key version ${version}`);
  return { version, type: controlRecordTypes[reader.readInt16()] };
}

/** The key of a control record of `type`, version 0. */
export function controlKey(type: ControlRecordType): Uint8Array {
  const id = controlRecordTypes.indexOf(type);
  return Uint8Array.of(0, 0, 0, id);
}

/** The value of a transaction marker (EndTxnMarker version 0): the epoch of the coordinator that wrote it. */
export function endTxnMarkerValue(coordinatorEpoch: number): Uint8Array {
  const writer = new ByteWriter(6);
  writer.writeInt16(0);
  writer.writeInt32(coordinatorEpoch);
  return writer.toBytes();
}

/** Reads the coordinator epoch from the value of a transaction marker. Throws {@link DecodeError}. */
export function readEndTxnMarker(value: Uint8Array | null): number {
  const reader = new ByteReader(value ?? new Uint8Array(0));
  reader.readInt16();
  return reader.readInt32();
}
