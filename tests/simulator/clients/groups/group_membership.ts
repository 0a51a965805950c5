/** How a member gets its assignment: FindCoordinator, JoinGroup and SyncGroup, as the group leader or not. */

import { ByteReader, ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { codecOf } from "../../../../src/common/protocol/codec.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { joinGroup } from "../../../../src/common/protocol/messages/11_join_group.ts";
import { heartbeat } from "../../../../src/common/protocol/messages/12_heartbeat.ts";
import { leaveGroup } from "../../../../src/common/protocol/messages/13_leave_group.ts";
import { syncGroup } from "../../../../src/common/protocol/messages/14_sync_group.ts";
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from "../../../../src/common/protocol/records/groups/consumer_protocol.ts";
import type { Decoded, Encodable, Message } from "../../../../src/common/protocol/schema.ts";
import { Membership } from "./membership.ts";

const SESSION_TIMEOUT_MS = 2500;
const REBALANCE_TIMEOUT_MS = 5000;
const PROTOCOL_TYPE = "consumer";
const PROTOCOL = "range";

type Joined = Decoded<typeof joinGroup["response"]>;

export class GroupMembership extends Membership {
  memberId = "";
  generation = -1;

  async join(): Promise<number[] | null> {
    const response = await this.session.sendToCoordinator(
      this.groupId,
      joinGroup,
      {
        groupId: this.groupId,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        memberId: this.memberId,
        protocolType: PROTOCOL_TYPE,
        protocols: [{
          name: PROTOCOL,
          metadata: encode(consumerProtocolSubscription, { topics: [this.topic.name] }),
        }],
      },
      { timeoutMs: REBALANCE_TIMEOUT_MS + 3000 },
    );
    if (response === null) return null;
    if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = response.memberId;
      return null;
    }
    if (response.errorCode !== ErrorCode.NONE) {
      this.onError(response.errorCode);
      return null;
    }
    this.memberId = response.memberId;
    this.generation = response.generationId;
    return await this.#sync(response);
  }

  async #sync(joined: Joined): Promise<number[] | null> {
    const assignments = joined.leader === this.memberId ? this.#assign(joined) : [];
    const response = await this.session.sendToCoordinator(
      this.groupId,
      syncGroup,
      {
        groupId: this.groupId,
        generationId: this.generation,
        memberId: this.memberId,
        protocolType: PROTOCOL_TYPE,
        protocolName: PROTOCOL,
        assignments,
      },
      { timeoutMs: REBALANCE_TIMEOUT_MS + 3000 },
    );
    if (response === null) return null;
    if (response.errorCode !== ErrorCode.NONE) {
      this.onError(response.errorCode);
      return null;
    }
    const partitions = response.assignment.length === 0
      ? []
      : decode(consumerProtocolAssignment, response.assignment).assignedPartitions[0]?.partitions ?? [];
    this.onAssigned("joined", partitions);
    this.isStable = true;
    return [...partitions];
  }

  #assign({ members }: Joined): { memberId: string; assignment: Uint8Array }[] {
    const ids = members.map(({ memberId }) => memberId).sort();
    return ids.map((memberId, index) => {
      const partitions: number[] = [];
      for (let each = index; each < this.topic.partitions; each += ids.length) partitions.push(each);
      const assignedPartitions = [{ topic: this.topic.name, partitions }];
      return { memberId, assignment: encode(consumerProtocolAssignment, { assignedPartitions }) };
    });
  }

  async beat(): Promise<null> {
    const request = { groupId: this.groupId, memberId: this.memberId, generationId: this.generation };
    const response = await this.session.sendToCoordinator(this.groupId, heartbeat, request);
    if (response !== null && response.errorCode !== ErrorCode.NONE) this.onError(response.errorCode);
    return null;
  }

  async leave(): Promise<void> {
    const { groupId, memberId } = this;
    const request = { groupId, memberId, members: [{ memberId }] };
    await this.session.sendToCoordinator(groupId, leaveGroup, request);
    this.lose();
  }

  override onError(errorCode: number): void {
    super.onError(errorCode);
    this.isStable = false;
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = "";
  }

  lose(): void {
    this.isStable = false;
    this.memberId = "";
  }
}

const VERSION = 0;

function encode<M extends Message>(message: M, body: Encodable<M>): Uint8Array {
  const writer = new ByteWriter(128);
  writer.writeInt16(VERSION);
  codecOf(message, VERSION).encode(writer, body);
  return writer.toBytes();
}

function decode<M extends Message>(message: M, bytes: Uint8Array): Decoded<M> {
  const reader = new ByteReader(bytes);
  reader.readInt16();
  return codecOf(message, VERSION).decode(reader);
}
