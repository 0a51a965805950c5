/**
 * Builds the response for a request that is refused as a whole, for example for missing permissions. Most responses have
 * one error code. The others have one for each item of the request, and their API declares a `refusal`.
 */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import type { RequestError } from "../../common/protocol/error_codes.ts";
import type { FetchRequest } from "../../common/protocol/messages/01_fetch.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";

/** A message that may lack any field. The encoder fills in the defaults. */
type Incomplete<T> = T extends readonly (infer Item)[] ? readonly Incomplete<Item>[]
  : T extends { readonly byteLength: number } ? T
  : T extends object ? { readonly [Name in keyof T]?: Incomplete<T[Name]> | undefined }
  : T;

/** The type of a method, so that the declaration of one API is also a declaration of any API. */
type Method<Parameters extends unknown[], Result> = { method(...parameters: Parameters): Result }["method"];

export interface Refusing<A extends Api = Api> {
  readonly refusal?:
    | Method<[Decoded<A["request"]>, RequestError], Incomplete<Encodable<A["response"]>>>
    | undefined;
}

/** Builds the response that refuses the whole `request` with `error`. */
export function refusalOf<A extends Api>(
  declared: Refusing<A>,
  request: Decoded<A["request"]>,
  error: RequestError,
): Encodable<A["response"]> {
  return (declared.refusal?.(request, error) ?? error) as Encodable<A["response"]>;
}

interface TopicPartitions {
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

export function eachPartition<Topic extends TopicPartitions>(topics: readonly Topic[], error: RequestError) {
  return topics.map(({ partitions, ...topic }) => ({
    ...topic,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
  }));
}

export function eachTopic(topics: readonly { readonly name: string }[], error: RequestError) {
  return topics.map(({ name }) => ({ name, ...error }));
}

export function eachGroup(groupIds: readonly string[], error: RequestError) {
  return groupIds.map((groupId) => ({ groupId, ...error }));
}

export function eachResource(
  resources: readonly { readonly resourceType: number; readonly resourceName: string }[],
  error: RequestError,
) {
  return resources.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, ...error }));
}

export function eachUser(users: readonly { readonly name: string }[] | null, error: RequestError) {
  return (users ?? []).map(({ name }) => ({ user: name, ...error }));
}

/** From version 13 on, topics are identified only by id, and the error is reported only at the top level. */
export function refuseFetch({ topics }: FetchRequest, error: RequestError) {
  const responses = topics.filter(({ topicId }) => topicId === ZERO_UUID).map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map(({ partition }) => ({
      partitionIndex: partition,
      highWatermark: -1,
      records: new Uint8Array(0),
      ...error,
    })),
  }));
  return { ...error, responses };
}
