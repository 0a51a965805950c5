/** The requests that share groups send to partition leaders and group coordinators. That may be this broker. */

import type { ShareKey } from "../../coordinator/share/state_requests.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { partitionForName } from "../../../common/core/bytes/java_hash.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { outcomeOf } from "../../../common/core/work/steps.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import { ErrorCode, errorInfo, type RequestError } from "../../../common/protocol/error_codes.ts";
import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import { shareGroupDescribe } from "../../../common/protocol/messages/77_share_group_describe.ts";
import type { Api, Decoded, Encodable, Message } from "../../../common/protocol/schema.ts";
import { NODE } from "../../../common/security/principal.ts";
import type { ConnectionInfo, Handler } from "../../server/handlers.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Peers } from "../peers.ts";

interface LeaderCallsParts {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  readonly metadata: MetadataCache;
}

/** The handlers of this broker, for the partitions that it leads itself. */
export type LocalHandlers = Readonly<Record<"produce" | "listOffsets" | "describeGroup", () => Handler>>;

/** In a ListOffsets request, this timestamp asks for the latest offset. */
export const LATEST = -1;
export const EARLIEST = -2;

const TIMEOUT_MS = 10_000;
const NOWHERE = { host: "", port: -1 };

/** The pseudo connection for requests that this broker sends to itself. */
const SELF: ConnectionInfo = {
  id: -1,
  listener: "",
  local: NOWHERE,
  remote: NOWHERE,
  principal: NODE,
  isInternal: true,
  gate: null,
  sendsFiles: false,
  closed: false,
  close() {},
  survives: () => false,
  mute() {},
  onClose: () => () => {},
};

export class LeaderCalls {
  readonly #broker: LeaderCallsParts;
  readonly #peers: Peers;
  readonly #local: LocalHandlers;

  constructor(broker: LeaderCallsParts, peers: Peers, local: LocalHandlers) {
    this.#broker = broker;
    this.#peers = peers;
    this.#local = local;
  }

  /** The first offset at or after a timestamp; -1 when there is none. */
  async offsetAt(topic: TopicImage, index: number, timestamp: number): Promise<number | RequestError> {
    const response = await this.#send(
      { topic, index },
      { api: listOffsets, local: "listOffsets" },
      {
        replicaId: -1,
        isolationLevel: 0,
        timeoutMs: TIMEOUT_MS,
        topics: [{ name: topic.name, partitions: [{ partitionIndex: index, timestamp }] }],
      },
    );
    if (!("topics" in response)) return response;
    const { errorCode, offset } = response.topics[0]!.partitions[0]!;
    return errorCode === ErrorCode.NONE ? offset : { errorCode, errorMessage: null };
  }

  /** Appends a batch, and waits until it is replicated. */
  async append(topic: TopicImage, index: number, records: Uint8Array): Promise<RequestError> {
    const response = await this.#send(
      { topic, index },
      { api: produce, local: "produce" },
      {
        transactionalId: null,
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: topic.name, topicId: topic.id, partitionData: [{ index, records }] }],
      },
    );
    return "responses" in response ? response.responses[0]!.partitionResponses[0]! : response;
  }

  /** Whether a member of the group is assigned the partition. Null if the group's coordinator cannot respond now. */
  async isAssigned({ groupId, topicId, partition }: ShareKey): Promise<boolean | null> {
    const group = await this.#describeGroup(groupId, { wantsTopicNames: false });
    return group && group.members.flatMap(({ assignment }) => assignment.topicPartitions)
      .some((one) => one.topicId === topicId && one.partitions.includes(partition));
  }

  /** Whether a present or former member of the group has subscribed to a topic name. Null as for {@link isAssigned}. */
  async isSubscribed(groupId: string, topic: string): Promise<boolean | null> {
    const group = await this.#describeGroup(groupId, { wantsTopicNames: true });
    return group && group.topicNames.includes(topic);
  }

  /** Whether the share group is known not to exist. Null as for {@link isAssigned}. */
  async isMissing(groupId: string): Promise<boolean | null> {
    const group = await this.#describeGroup(groupId, { wantsTopicNames: true });
    return group && group.errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
  }

  async #describeGroup(groupId: string, { wantsTopicNames }: { readonly wantsTopicNames: boolean }) {
    const topic = this.#broker.metadata.topic(OFFSETS_TOPIC);
    if (topic === undefined) {
      return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, members: [], topicNames: [] as string[] };
    }
    const response = await this.#send(
      { topic, index: partitionForName(groupId, topic.partitions.length) },
      { api: shareGroupDescribe, local: "describeGroup" },
      { groupIds: [groupId], includeAuthorizedOperations: false, omitsRepeats: true, wantsTopicNames },
    );
    if (!("groups" in response)) return null;
    const group = response.groups[0]!;
    return errorInfo(group.errorCode).retriable ? null : group;
  }

  async #send<A extends Api>(
    { topic, index }: { readonly topic: TopicImage; readonly index: number },
    { api, local }: { readonly api: A; readonly local: keyof LocalHandlers },
    request: Encodable<A["request"]>,
  ): Promise<Decoded<A["response"]> | RequestError> {
    const { nodeId, platform } = this.#broker;
    const leader = topic.partitions[index]?.leader;
    if (leader === undefined || leader < 0) {
      return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, errorMessage: null };
    }
    if (leader !== nodeId) {
      return await this.#peers.send(leader, api, request).catch((error) => ({
        errorCode: ErrorCode.NETWORK_EXCEPTION,
        errorMessage: messageOf(error),
      }));
    }
    const apiVersion = api.request.versions.max;
    const receivedMs = platform.clock.monotonicMs();
    const context = { apiVersion, correlationId: 0, clientId: null, connection: SELF, receivedMs };
    const work = this.#local[local]().handle(
      decoded<A["request"]>(api.request, apiVersion, request),
      context,
    );
    const response = await runSteps(outcomeOf(work), { loop: platform, what: api.name });
    return decoded<A["response"]>(api.response, apiVersion, response);
  }
}

/** Returns a message as its receiver would decode it, with all defaults filled in. */
function decoded<M extends Message>(message: M, version: number, body: Encodable<M>): Decoded<M> {
  const writer = new ByteWriter(256);
  const codec = codecOf(message, version);
  codec.encode(writer, body);
  return codec.decode(new ByteReader(writer.written));
}
