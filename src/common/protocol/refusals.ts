/**
 * Builds the error response for a request that is rejected as a whole, for example for missing permissions. Most
 * responses have one error code. The others have an error code for each item of the request.
 */

import { ZERO_UUID } from "../core/bytes/uuid.ts";
import type { Api, Decoded, Encodable } from "./schema.ts";

/** The error code and message with which a request is rejected. */
export interface RequestError {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

// deno-lint-ignore no-explicit-any -- each function knows the request of its API; defaults fill what it leaves out
type Any = any;
type Refuse = (request: Any, error: RequestError) => Record<string, unknown>;

/** Builds the response entry for each item of a list in a request; null counts as an empty list. */
const each = (items: readonly Any[] | null, responseFor: (item: Any) => object): object[] =>
  (items ?? []).map((item) => responseFor(item));

/** The placeholder for a missing coordinator. */
const NO_COORDINATOR = { nodeId: -1, host: "", port: -1 };

/** Builds an error response of the shape `{ topics: [{ name, partitions: [{ partitionIndex }] }] }`. */
const byPartition: Refuse = ({ topics }, error) => ({
  topics: each(topics, (topic) => ({
    ...topic,
    partitions: each(topic.partitions, ({ partitionIndex }) => ({ partitionIndex, ...error })),
  })),
});

const byName = (field: string): Refuse => ({ topics }, error) => ({
  [field]: each(topics, ({ name }) => ({ name, ...error })),
});

const byGroup = (from: string, to: string): Refuse => (request, error) => ({
  [to]: each(request[from], (groupId) => ({ groupId, ...error })),
});

const byResource = (field: string): Refuse => ({ resources }, error) => ({
  [field]: each(resources, ({ resourceType, resourceName }) => ({ resourceType, resourceName, ...error })),
});

/**
 * Builders of error responses, by API key, for the APIs that report an error for each item, instead of or in addition
 * to a top-level error code.
 */
const itemized: Readonly<Record<number, Refuse>> = {
  0: ({ topicData }, error) => ({
    responses: each(topicData, (topic) => ({
      ...topic,
      partitionResponses: each(topic.partitionData, ({ index }) => ({
        index,
        baseOffset: -1,
        logStartOffset: -1,
        ...error,
      })),
    })),
  }),
  // Fetch. From version 13 on, topics are identified only by id, and the error is reported only at the top level.
  1: ({ topics }, error) => ({
    ...error,
    responses: each(topics.filter(({ topicId }: Any) => topicId === ZERO_UUID), ({ topic, partitions }) => ({
      topic,
      partitions: each(partitions, ({ partition }) => ({
        partitionIndex: partition,
        highWatermark: -1,
        records: new Uint8Array(0),
        ...error,
      })),
    })),
  }),
  2: byPartition,
  3: ({ topics }, error) => ({
    ...error,
    brokers: [],
    topics: each(topics, ({ name, topicId }) => ({ name: name ?? "", topicId, ...error, partitions: [] })),
  }),
  8: byPartition,
  9: ({ topics, groups }, error) => ({
    ...error,
    topics: each(topics, ({ name, partitionIndexes }) => ({
      name,
      partitions: each(partitionIndexes, (partitionIndex) => ({
        partitionIndex,
        committedOffset: -1,
        metadata: "",
        ...error,
      })),
    })),
    groups: each(groups, ({ groupId }) => ({ groupId, topics: [], ...error })),
  }),
  10: ({ coordinatorKeys }, error) => ({
    ...error,
    ...NO_COORDINATOR,
    coordinators: each(coordinatorKeys, (key) => ({ key, ...error, ...NO_COORDINATOR })),
  }),
  15: byGroup("groups", "groups"),
  19: byName("topics"),
  20: ({ topics, topicNames }, error) => ({
    responses: [
      ...each(topics, (topic) => ({ ...topic, ...error })),
      ...each(topicNames, (name) => ({ name, ...error })),
    ],
  }),
  21: byPartition,
  23: ({ topics }, error) => ({
    topics: each(topics, ({ topic, partitions }) => ({
      topic,
      partitions: each(partitions, ({ partition }) => ({ partition, ...error })),
    })),
  }),
  24: ({ v3AndBelowTopics }, error) => ({
    ...error,
    resultsByTopicV3AndBelow: each(v3AndBelowTopics, ({ name, partitions }) => ({
      name,
      resultsByPartition: each(partitions, (partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: error.errorCode,
      })),
    })),
  }),
  27: ({ markers }, error) => ({
    markers: each(markers, (marker) => ({
      ...marker,
      topics: each(marker.topics, ({ name, partitionIndexes }) => ({
        name,
        partitions: each(partitionIndexes, (partitionIndex) => ({ partitionIndex, ...error })),
      })),
    })),
  }),
  28: byPartition,
  30: ({ creations }, error) => ({ results: each(creations, () => error) }),
  31: ({ filters }, error) => ({ filterResults: each(filters, () => error) }),
  32: byResource("results"),
  33: byResource("responses"),
  34: ({ dirs }, error) => ({
    results: each(dirs.flatMap(({ topics }: Any) => topics), ({ name, partitions }) => ({
      topicName: name,
      partitions: each(partitions, (partitionIndex) => ({ partitionIndex, ...error })),
    })),
  }),
  37: byName("results"),
  42: byGroup("groupsNames", "results"),
  43: ({ topicPartitions }, error) => ({
    ...error,
    replicaElectionResults: each(topicPartitions, ({ topic, partitions }) => ({
      topic,
      partitionResult: each(partitions, (partitionId) => ({ partitionId, ...error })),
    })),
  }),
  44: byResource("responses"),
  45: ({ topics }, error) => ({
    ...error,
    responses: each(topics, ({ name, partitions }) => ({
      name,
      partitions: each(partitions, ({ partitionIndex }) => ({ partitionIndex, ...error })),
    })),
  }),
  49: ({ entries }, error) => ({ entries: each(entries, ({ entity }) => ({ entity, ...error })) }),
  50: ({ users }, error) => ({
    ...error,
    results: each(users, ({ name }) => ({ user: name, ...error, credentialInfos: [] })),
  }),
  51: ({ deletions, upsertions }, error) => ({
    results: each(
      [...new Set([...deletions, ...upsertions].map(({ name }) => name))],
      (user) => ({ user, ...error }),
    ),
  }),
  61: ({ topics }, error) => ({
    topics: each(topics, ({ name, partitionIndexes }) => ({
      name,
      partitions: each(partitionIndexes, (partitionIndex) => ({
        partitionIndex,
        activeProducers: [],
        ...error,
      })),
    })),
  }),
  65: ({ transactionalIds }, error) => ({
    transactionStates: each(transactionalIds, (transactionalId) => ({ transactionalId, ...error })),
  }),
  69: byGroup("groupIds", "groups"),
  75: byName("topics"),
  77: byGroup("groupIds", "groups"),
  89: byGroup("groupIds", "groups"),
  90: ({ groups }, error) => ({ groups: each(groups, ({ groupId }) => ({ groupId, topics: [], ...error })) }),
  1020: byGroup("groupIds", "groups"),
};

/** Builds the response that rejects the whole `request` with `error`. All other fields have their default values. */
export function refusalOf<A extends Api>(
  api: A,
  request: Decoded<A["request"]>,
  error: RequestError,
): Encodable<A["response"]> {
  return (itemized[api.key]?.(request, error) ?? error) as Encodable<A["response"]>;
}
