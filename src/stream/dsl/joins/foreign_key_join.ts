/** Declares a foreign-key join, in which each row of the left table refers to a key of the right table (KIP-213). */

import type { TopicName } from "../../graph/node.ts";
import { innerKeyOf, innerOf, innerValueOf, serdeAfter } from "../../../common/serdes/serde.ts";
import { loading } from "../../steps/built_keys.ts";
import {
  type ForeignKeyJoin,
  joiningResponses,
  respondingToChanges,
  respondingToSubscriptions,
  subscribing,
} from "../../steps/joins/foreign_keys.ts";
import { reading, writing } from "../../steps/topics.ts";
import {
  responseSerde,
  type SubscriptionResponse,
  subscriptionSerde,
  subscriptionStore,
} from "../../stores/subscription_store.ts";
import type { AnyOptions, TableParts } from "../parts.ts";
import { movedKeysOf } from "../repartition.ts";
import { tableOf } from "./table_of.ts";

/**
 * Joins each row of `left` with the row of `right` that its foreign key refers to.
 *
 * Each left row sends a subscription to the partition that holds the foreign key. That partition responds with the
 * right row.
 */
export function joinByForeignKey(
  left: TableParts,
  right: TableParts,
  given: ForeignKeyJoin & { readonly options: AnyOptions },
): TableParts {
  const { application } = left;
  const { options } = given;
  const moved = movedKeysOf(right);
  const join: ForeignKeyJoin = moved === undefined ? given : {
    ...given,
    foreignKeyOf: (value, key) => moved.forJoin(given.foreignKeyOf(value, key) ?? null),
  };
  const label = `${left.label}-${right.label}`;
  const chosen = options.store === undefined ? undefined : `${options.store}-foreign-key`;
  const name = application.nameOf(chosen, `${label}-foreign-key`);
  const subscriptionTopic: TopicName = {
    name: `${name}-subscription`,
    repartition: { partitions: null },
    keySerde: right.keySerde,
  };
  const responseTopic: TopicName = {
    name: `${name}-response`,
    repartition: { partitions: null, hasPartitioner: true },
  };
  const keySerde = innerOf(left.keySerde);
  const valueSerde = innerOf(left.valueSerde);
  const foreignKeySerde = innerKeyOf(right.keySerde);
  const subscriptionSerdes = { keySerde: foreignKeySerde, valueSerde: subscriptionSerde(keySerde) };
  const responseSerdes = { keySerde, valueSerde: responseSerde(innerValueOf(right.valueSerde)) };
  const store = subscriptionStore({ name, foreignKeySerde, keySerde });
  for (const table of [left, right]) table.sendPrevious(true);
  const ofLeft = left.view();
  const ofRight = right.view();

  const kind = join.isLeft ? "leftJoin" : "join";
  const subscriptions = application.add([left.node], {
    kind,
    roles: ["table"],
    make: loading(moved, subscribing(join, { foreignKeySerde, valueSerde })),
  });
  const subscribe = writing(subscriptionTopic, subscriptionSerdes);
  application.add([subscriptions], { roles: ["pass"], sink: subscriptionTopic, make: subscribe });
  const responses = [
    application.add([
      application.add([], { roles: ["pass"], source: subscriptionTopic, ...reading(subscriptionSerdes) }),
    ], {
      kind,
      roles: ["pass"],
      stores: [store, ...ofRight.stores],
      reads: ofRight.stores,
      make: respondingToSubscriptions(store, ofRight, right.readKeys),
    }),
    application.add([right.node], {
      kind,
      roles: ["table"],
      stores: [store],
      fills: [],
      make: respondingToChanges(store),
    }),
  ];
  application.add(responses, {
    roles: ["sides"],
    sink: responseTopic,
    make: writing(responseTopic, {
      ...responseSerdes,
      partitionOf: (response) => (response as SubscriptionResponse).partition,
    }),
  });
  application.copartitioned.push([...right.topics, subscriptionTopic], [...left.topics, responseTopic]);

  const source = application.add([], { roles: ["pass"], source: responseTopic, ...reading(responseSerdes) });
  const node = application.add([source], {
    kind,
    roles: ["joinResponses"],
    stores: [...ofLeft.stores],
    reads: ofLeft.stores,
    make: joiningResponses(ofLeft, join, { valueSerde, subscribe }),
  });
  return tableOf(
    {
      application,
      node,
      label,
      topics: left.topics,
      keySerde: left.keySerde,
      readKeys: left.readKeys,
      valueSerde: serdeAfter(left.valueSerde),
    },
    { ...options, kind: "foreign-key-result", isKept: options.store !== undefined },
  );
}
