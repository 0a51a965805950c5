/**
 * Control records: the markers that end transactions, and the control records that KRaft writes into the metadata log.
 */

import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import * as control from "../../../common/protocol/records/control.ts";
import type { Message } from "../../../common/protocol/schema.ts";
import { inRange } from "../../../common/protocol/versions.ts";
import { type ControlRecordType, readControlKey } from "../../../common/records/control_record.ts";
import { type Decoded, decodeVersioned } from "./coordinator_record.ts";

/**
 * The message schemas of KRaft's control records. Each such record begins with a version field, which also selects its
 * layout.
 */
const kraftMessages: Partial<Record<ControlRecordType, Message>> = {
  LeaderChange: control.leaderChangeMessage,
  SnapshotHeader: control.snapshotHeaderRecord,
  SnapshotFooter: control.snapshotFooterRecord,
  KRaftVersion: control.kRaftVersionRecord,
  KRaftVoters: control.votersRecord,
};

/** Reads a control record. Throws {@link DecodeError}. */
export function decodeControl(key: Uint8Array | null, value: Uint8Array | null): Decoded {
  const { type } = readControlKey(key);
  if (type === undefined) throw new DecodeError("unknown type");
  if (value === null) throw new DecodeError("the value of the control record is null");
  const message = kraftMessages[type];
  if (message === undefined) {
    const { version, data } = decodeVersioned(control.endTxnMarker, value);
    return { type, version, value: data };
  }
  const version = new ByteReader(value).readInt16();
  if (!inRange(version, message.versions)) {
    throw new DecodeError(`unknown ${message.name} version ${version}`);
  }
  return { type, version, value: codecOf(message, version).decode(new ByteReader(value)) };
}
