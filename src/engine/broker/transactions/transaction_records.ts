/**
 * Encodes and decodes the records of `__transaction_state`: an int16 for the record type, then the key; an int16
 * version, then the value.
 */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { PartitionSet } from "../../coordinator/transaction/partition_set.ts";
import type {
  TransactionRecord,
  TransactionState,
  TransactionStatus,
} from "../../coordinator/transaction/types.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import {
  transactionLogKey,
  type TransactionLogValue,
  transactionLogValue,
} from "../../../common/protocol/records/transaction.ts";
import { storedTransactionStates } from "../../../common/protocol/records/transaction_states.ts";
import { inRange } from "../../../common/protocol/versions.ts";
import type { KeyValue } from "../coordination/shard_writer.ts";

const TRANSACTION_LOG = 0;

const statuses: readonly TransactionStatus[] = storedTransactionStates;

const keys = new ByteWriter(1024);
const values = new ByteWriter(1024);

/**
 * Encodes a record. The bytes are valid only until the next call. With `transaction.version` 0, it uses the format that
 * older brokers can read.
 */
export function encodeTransactionRecord(
  { transactionalId, state }: TransactionRecord,
  transactionVersion: number,
): KeyValue {
  keys.reset();
  keys.writeInt16(TRANSACTION_LOG);
  codecOf(transactionLogKey, 0).encode(keys, { transactionalId });
  const key = keys.written;
  if (state === null) return { key, value: null };
  const version = transactionVersion === 0 ? 0 : 1;
  values.reset();
  values.writeInt16(version);
  codecOf(transactionLogValue, version).encode(values, toValue(state));
  return { key, value: values.written };
}

function toValue(state: TransactionState): TransactionLogValue {
  const partitions = [...state.partitions.byTopic()];
  return {
    producerId: state.producerId,
    previousProducerId: state.previousProducerId,
    nextProducerId: state.nextProducerId,
    producerEpoch: state.producerEpoch,
    nextProducerEpoch: -1,
    transactionTimeoutMs: state.timeoutMs,
    transactionStatus: statuses.indexOf(state.status),
    transactionPartitions: state.status === "Empty"
      ? null
      : partitions.map(({ topic, partitions }) => ({ topic, partitionIds: [...partitions] })),
    transactionLastUpdateTimestampMs: state.updatedMs,
    transactionStartTimestampMs: state.startMs,
    clientTransactionVersion: state.transactionVersion,
  };
}

/** Decodes a record of `__transaction_state`. Returns null for an unknown record type. Throws DecodeError. */
export function decodeTransactionRecord(key: Uint8Array, value: Uint8Array | null): TransactionRecord | null {
  const keyReader = new ByteReader(key);
  if (keyReader.readInt16() !== TRANSACTION_LOG) return null;
  const { transactionalId } = codecOf(transactionLogKey, 0).decode(keyReader);
  if (value === null) return { transactionalId, state: null };
  const reader = new ByteReader(value);
  const version = reader.readInt16();
  if (!inRange(version, transactionLogValue.versions)) {
    throw new DecodeError(`cannot read TransactionLogValue: unknown version ${version}`);
  }
  const decoded = codecOf(transactionLogValue, version).decode(reader);
  const status = statuses[decoded.transactionStatus];
  if (status === undefined) {
    throw new DecodeError(`cannot read TransactionLogValue: unknown status ${decoded.transactionStatus}`);
  }
  const partitions = (decoded.transactionPartitions ?? [])
    .map(({ topic, partitionIds }) => ({ topic, partitions: partitionIds }));
  const state = {
    status,
    producerId: decoded.producerId,
    previousProducerId: decoded.previousProducerId,
    nextProducerId: decoded.nextProducerId,
    producerEpoch: decoded.producerEpoch,
    lastProducerEpoch: -1,
    timeoutMs: decoded.transactionTimeoutMs,
    partitions: new PartitionSet(partitions),
    startMs: decoded.transactionStartTimestampMs,
    updatedMs: decoded.transactionLastUpdateTimestampMs,
    transactionVersion: decoded.clientTransactionVersion,
  };
  return { transactionalId, state };
}
