/**
 * Joins a left table with a right table by foreign key (KIP-213). Each left row subscribes to the right row that it
 * references. The left row gets a response immediately, and again whenever the right row changes. An inner join omits
 * the first response if the right row is missing and no earlier result needs removing.
 *
 * A response is stale if the left row has changed since it subscribed. Each response carries a hash of the left value,
 * so that stale responses can be detected. The type header of subscriptions and responses is that of the left key.
 */

import { changeStep, type View } from "../../dsl/parts.ts";
import { murmur3 } from "../../serdes/murmur3.ts";
import type { MakeStep } from "../../graph/node.ts";
import { settled } from "../../../common/serdes/promises.ts";
import type { AnySerde } from "../../../common/serdes/serde.ts";
import type { ReadKeys } from "../../../common/serdes/read_keys.ts";
import type { StoreSpec } from "../../stores/store.ts";
import type {
  Subscription,
  SubscriptionResponse,
  SubscriptionStore,
} from "../../stores/subscription_store.ts";
import { isSameKey } from "../aggregates.ts";
import { inBothForms, rereadingView } from "../built_keys.ts";
import { keyTypeIn, withKeyType } from "../key_types.ts";
import type { Joiner } from "./stream_joins.ts";
import { madeBefore } from "../tables.ts";

export interface ForeignKeyJoin {
  readonly foreignKeyOf: (value: unknown, key: unknown) => unknown;
  readonly join: Joiner;
  /** Whether this is a left join. A left join also emits a left row if the referenced row does not exist. */
  readonly isLeft: boolean;
}

interface SubscribingSerdes {
  readonly foreignKeySerde: AnySerde;
  readonly valueSerde: AnySerde;
}

type SubscriptionStoreSpec = StoreSpec<SubscriptionStore>;

const hashOf = (value: unknown, serde: AnySerde) => value === null ? "" : murmur3(serde.serialize(value, ""));

/** Turns the changes of the left table into subscriptions, keyed by the foreign key. */
export const subscribing =
  ({ foreignKeyOf, isLeft }: ForeignKeyJoin, { foreignKeySerde, valueSerde }: SubscribingSerdes): MakeStep =>
  (task, next) => {
    const foreignKeyOrNull = (value: unknown, key: unknown) =>
      value === null ? null : foreignKeyOf(value, key) ?? null;
    return changeStep((key, change, timestamp, headers) => {
      if (change.isLate || (change.next === null && change.previous === null)) return;
      const hash = hashOf(change.next, valueSerde);
      // The end of a subscription has the hash of a deleted row, because the row may be deleted before the response.
      const send = (foreignKey: unknown, how: Pick<Subscription, "isMade" | "needsResponse">) =>
        next(
          foreignKey,
          { key, partition: task.partition, hash: how.isMade ? hash : "", ...how },
          timestamp,
          headers,
        );
      const previous = madeBefore(() => foreignKeyOrNull(change.previous, key));
      const now = foreignKeyOrNull(change.next, key);
      const isGone = previous !== null && (now === null || !isSameKey(previous, now, foreignKeySerde));
      const isMade = now !== null || isLeft;
      if (isGone) send(previous, { isMade: false, needsResponse: !isMade });
      if (isMade) send(now, { isMade, needsResponse: isGone || isLeft });
    });
  };

/** Stores subscriptions, and responds to each with the row that it references. */
export const respondingToSubscriptions =
  (store: SubscriptionStoreSpec, view: View, keys: ReadKeys | undefined): MakeStep => (task, next) => {
    const subscriptions = task.store(store);
    const look = rereadingView(view, keys).open(task);
    const inForms = inBothForms(task, keys);
    return (foreignKey, value, timestamp, headers) => {
      const { key, partition, hash, isMade, needsResponse } = value as Subscription;
      const subscriber = { partition, hash };
      const kept = isMade ? { ...subscriber, keyType: keyTypeIn(headers) } : null;
      if (foreignKey !== null && inForms === null) subscriptions.put(foreignKey, key, kept, timestamp);
      else if (foreignKey !== null) {
        inForms!(foreignKey, (one) => subscriptions.put(one, key, kept, timestamp));
      }
      const row = foreignKey === null ? null : look(foreignKey);
      if (!needsResponse && (row === null || !isMade)) return;
      const response: SubscriptionResponse = {
        ...subscriber,
        value: row !== null && isMade ? row.value : null,
      };
      next(key, response, Math.max(timestamp, row?.timestamp ?? -1), headers);
    };
  };

/** When a row of the right table changes, sends its new value to each left row whose foreign key refers to it. */
export const respondingToChanges = (store: SubscriptionStoreSpec): MakeStep => (task, next) => {
  const subscriptions = task.store(store);

  return changeStep((foreignKey, change, timestamp, headers) => {
    if (foreignKey === null || change.isLate) return;
    for (const [key, { keyType, ...subscriber }] of subscriptions.of(foreignKey)) {
      next(key, { ...subscriber, value: change.next }, timestamp, withKeyType(headers, keyType));
    }
  });
};

interface ResponseJoinOptions {
  readonly valueSerde: AnySerde;
  /** The step that writes a subscription to its topic. */
  readonly subscribe: MakeStep;
}

/**
 * Joins each subscription response with its left row.
 *
 * A stale response is dropped, except one that removes the result of an inner join. No other response may ever do that,
 * because the newer subscription gets a response only if its row exists. If that row does exist, its response may have
 * come first, so the left row subscribes again.
 *
 * If the application throws, the left row fails, and has no result. Whether it had one before depends on timing.
 */
export const joiningResponses =
  (view: View, { join, isLeft, foreignKeyOf }: ForeignKeyJoin, options: ResponseJoinOptions): MakeStep =>
  (task, next) => {
    const look = view.open(task);
    const subscribe = options.subscribe(task, next, []);
    return (key, response, timestamp, headers) => {
      const { hash: askedHash, value } = response as SubscriptionResponse;
      const { value: row = null, timestamp: rowMs = timestamp } = look(key) ?? {};
      const hash = hashOf(row, options.valueSerde);
      const isRemoval = value === null && !isLeft;
      if (hash !== askedHash && (!isRemoval || row === null)) return;
      const foreignKey = hash === askedHash ? null : foreignKeyOf(row, key) ?? null;
      let hasResult = false;
      const joining = task.attempts.separate(() => {
        next(key, settled(join(row, value, key), "join") ?? null, timestamp, headers);
        hasResult = true;
      });
      if (row !== null && !isRemoval) joining(key, row, timestamp, headers);
      if (!hasResult) next(key, null, timestamp, headers);
      if (foreignKey === null) return;
      const again: Subscription = {
        key,
        partition: task.partition,
        hash,
        isMade: true,
        needsResponse: false,
      };
      // The time of the response may be that of a row which is gone.
      subscribe(foreignKey, again, rowMs, headers);
    };
  };
