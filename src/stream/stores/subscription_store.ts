/**
 * Maps each right row of a foreign-key join to the left rows that reference it. The join keeps this store next to the
 * right table.
 */

import { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import type { StatedType } from "../../common/schemas/wire_format.ts";
import type { AnySerde, Serde } from "../../common/serdes/serde.ts";
import { bytesOfId, idOfBytes, KeyCodec } from "./rows/key_codec.ts";
import { PREFIX_LENGTH, prefixOf } from "./rows/ordered_ids.ts";
import type { Rows } from "./rows/rows.ts";
import type { Store, StoreParts, StoreSpec } from "./store.ts";

/** The layout of these stores. */
const SUBSCRIPTIONS = "subscriptions";

/** A left row of a foreign-key join that has subscribed to a right row. */
export interface Subscriber {
  /** The partition number of the task that owns the subscribing row, which is in the left table of the join. */
  readonly partition: number;
  /** The hash of the subscribing row's value at the time of the subscription. Empty if the row was removed. */
  readonly hash: string;
}

interface StoredSubscriber extends Subscriber {
  /** The type of the subscribing row's key. */
  readonly keyType: StatedType | null;
}

export interface SubscriptionOptions {
  readonly name: string;
  /** Serializes the foreign keys, which are the keys of the referenced table. */
  readonly foreignKeySerde: AnySerde;
  /** Serializes the primary keys of the left table, whose rows contain the foreign keys. */
  readonly keySerde: AnySerde;
}

export class SubscriptionStore implements Store {
  readonly #foreignKeys: KeyCodec<unknown>;
  readonly #keys: KeyCodec<unknown>;
  /** The subscriptions, sorted by foreign key and then by the subscriber's key. */
  readonly #rows: Rows;

  constructor({ name, foreignKeySerde, keySerde }: SubscriptionOptions, parts: StoreParts) {
    this.#foreignKeys = new KeyCodec(foreignKeySerde, name, parts.keyForm);
    this.#keys = new KeyCodec(keySerde, name, parts.keyForm);
    // Converts a row id to its changelog key, by moving the foreign key's length from the start to the end.
    this.#rows = parts.rows((id) => bytesOfId(id.slice(PREFIX_LENGTH) + id.slice(0, PREFIX_LENGTH)));
  }

  /** Yields the rows that subscribe to `foreignKey`, sorted by the bytes of their keys. */
  *of(foreignKey: unknown): Generator<[unknown, StoredSubscriber]> {
    const prefix = prefixOf(this.#foreignKeys.idOf(foreignKey));
    for (const [id, { held, keyType }] of this.#rows.range(prefix, null)) {
      if (!id.startsWith(prefix)) return;
      const [hash, partition] = numberBehind(held as Uint8Array);
      yield [this.#keys.keyOf(id.slice(prefix.length)), { partition, hash, keyType }];
    }
  }

  /** Subscribes the left table's row `key` to `foreignKey`. If `subscriber` is null, removes that subscription. */
  put(foreignKey: unknown, key: unknown, subscriber: StoredSubscriber | null, timestamp: number): void {
    const id = prefixOf(this.#foreignKeys.idOf(foreignKey)) + this.#keys.idOf(key);
    const held = subscriber && withNumber(subscriber.hash, subscriber.partition).slice();
    this.#rows.put(id, held, timestamp, subscriber?.keyType);
  }

  restore(key: Uint8Array, value: Uint8Array | null, _timestamp: number, keyType?: StatedType | null): void {
    const [ids, foreignLength] = numberBehind(key);
    const id = prefixOf(ids.slice(0, foreignLength)) + ids.slice(foreignLength);
    this.#rows.set(id, value && new Uint8Array(value), 0, keyType);
  }
}

/** Returns the bytes of `id` with `number` appended as a 32-bit integer. */
function withNumber(id: string, number: number): Uint8Array {
  const bytes = bytesOfId(id, 4);
  new DataView(bytes.buffer, bytes.byteOffset).setInt32(id.length, number);
  return bytes;
}

function numberBehind(bytes: Uint8Array): [id: string, number: number] {
  const at = bytes.length - 4;
  return [idOfBytes(bytes.subarray(0, at)), new DataView(bytes.buffer, bytes.byteOffset).getInt32(at)];
}

export function subscriptionStore(options: SubscriptionOptions): StoreSpec<SubscriptionStore> {
  return {
    name: options.name,
    layout: SUBSCRIPTIONS,
    retentionMs: null,
    open: (parts) => new SubscriptionStore(options, parts),
  };
}

// The records that tasks of a foreign-key join send to each other.

/**
 * In a foreign-key join, a row of the left table refers to a row of the right table. The left row's task sends this
 * message to the right row's task, to subscribe to that row or to unsubscribe.
 */
export interface Subscription extends Subscriber {
  /** The key of the left row. */
  readonly key: unknown;
  /** True if the left row subscribes to the right row; false if it unsubscribes. */
  readonly isMade: boolean;
  /**
   * Whether the sender needs a response even if the referenced row does not exist in the right table. The sender uses
   * that response to remove an earlier join result.
   */
  readonly needsResponse: boolean;
}

/**
 * The response to a subscription in a foreign-key join. `value` is the value of the referenced row in the right table,
 * or null if that row does not exist.
 */
export interface SubscriptionResponse extends Subscriber {
  readonly value: unknown;
}

function writerFor({ partition, hash }: Subscriber): ByteWriter {
  const writer = new ByteWriter(64);
  writer.writeInt32(partition);
  writer.writeBytes(bytesOfId(hash));
  return writer;
}

function readSubscriber(reader: ByteReader): Subscriber {
  return { partition: reader.readInt32(), hash: idOfBytes(reader.readBytes()) };
}

/** Returns the serde for subscriptions. `keySerde` serializes the keys of the left table. */
export function subscriptionSerde(keySerde: AnySerde): Serde<Subscription> {
  return {
    serialize(subscription, topic) {
      const writer = writerFor(subscription);
      writer.writeBool(subscription.isMade);
      writer.writeBool(subscription.needsResponse);
      writer.writeRaw(keySerde.serialize(subscription.key, topic));
      return writer.toBytes();
    },
    deserialize(bytes, topic) {
      const reader = new ByteReader(bytes);
      return {
        ...readSubscriber(reader),
        isMade: reader.readBool(),
        needsResponse: reader.readBool(),
        key: keySerde.deserialize(reader.readView(reader.remaining), topic),
      };
    },
  };
}

/** Returns the serde for subscription responses. `valueSerde` serializes the values of the right table. */
export function responseSerde(valueSerde: AnySerde): Serde<SubscriptionResponse> {
  return {
    serialize(response, topic) {
      const writer = writerFor(response);
      writer.writeNullableBytes(response.value === null ? null : valueSerde.serialize(response.value, topic));
      return writer.toBytes();
    },
    deserialize(bytes, topic) {
      const reader = new ByteReader(bytes);
      const subscriber = readSubscriber(reader);
      const value = reader.readNullableBytes();
      return { ...subscriber, value: value && valueSerde.deserialize(value, topic) };
    },
  };
}
