/** The records that tasks of a foreign-key join send to each other. */

import { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import type { AnySerde, Serde } from "../serdes/serde.ts";
import { bytesOfId, idOfBytes } from "./rows/key_codec.ts";
import type { Subscriber } from "./subscription_store.ts";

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
