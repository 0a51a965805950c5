/** Makes a simulated source behave like other vendors' brokers, by changing the frames that mirrors receive. */

import type { MirrorBroker } from "../../../src/features/mirror/plugin.ts";
import { ByteReader, ByteWriter, concatenate } from "../../../src/common/core/bytes/bytes.ts";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import type { MirrorNode } from "../../../src/features/mirror/context.ts";
import { MirrorService } from "../../../src/features/mirror/mirror_service.ts";
import { type Connection, type Network, NetworkError } from "../../../src/common/platform/network/network.ts";
import type { Timers } from "../../../src/common/platform/platform.ts";
import { codecOf } from "../../../src/common/protocol/codec.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import type { Api, Decoded } from "../../../src/common/protocol/schema.ts";
import { BatchCursor } from "../../../src/common/records/batch.ts";
import { FrameSplitter } from "../network/frame_splitter.ts";

/** The throttle time, and the time that a fetch without records waits. */
const DELAY_MS = 200;
const READ_BYTES = 16_384;

export class SourceFaults {
  /** Decides about each Fetch response that has records. */
  onFetch: (bytes: number) => "throttle" | "empty" | null = () => null;
  /** Selects the batches that arrive with a flipped bit. */
  isCorrupt: (batch: Uint8Array) => boolean = () => false;
  /** A newer ApiVersions request resets the connection. */
  maxApiVersions = Infinity;
  /** If false, Metadata responses have no topic ids, as before Kafka 2.8. */
  hasTopicIds = true;
  /** Replaces the values of topic configs. */
  configs: Readonly<Record<string, string>> = {};
  /** The error code for every partition of a ListOffsets response. */
  listOffsetsError: number | null = null;
  readonly hits = { throttle: 0, empty: 0, corrupt: 0, reset: 0 };

  /** Returns a network whose connections have the faults. */
  networkOver({ network, timers }: { readonly network: Network; readonly timers: Timers }): Network {
    return {
      listen: (...args) => network.listen(...args),
      connect: async (...args) => this.#intercept(await network.connect(...args), timers),
    };
  }

  /** The class for the nodes of the target. Only the clients of a source use the network that it replaces. */
  get mirrorService(): typeof MirrorService {
    const withFaults = (broker: MirrorBroker): MirrorBroker => {
      const { platform } = broker;
      return { ...broker, platform: { ...platform, network: this.networkOver(platform) } };
    };
    return class extends MirrorService {
      constructor(broker: MirrorBroker, node: MirrorNode) {
        super(withFaults(broker), node);
      }
    };
  }

  #intercept(connection: Connection, timers: Timers): Connection {
    const requests: { key: number; version: number }[] = [];
    const frames: Uint8Array[] = [];
    const splitter = new FrameSplitter((frame) => frames.push(frame.slice()));
    const buffer = new Uint8Array(READ_BYTES);
    let unread: Uint8Array = new Uint8Array(0);
    return {
      local: connection.local,
      remote: connection.remote,
      close: () => connection.close(),
      closeWrite: () => connection.closeWrite(),
      // The client writes one whole request at a time.
      write: (bytes) => {
        const header = new ByteReader(bytes.subarray(4));
        requests.push({ key: header.readInt16(), version: header.readInt16() });
        return connection.write(bytes);
      },
      read: async (target) => {
        while (unread.length === 0 && frames.length === 0) {
          const length = await connection.read(buffer);
          if (length === 0) return 0;
          splitter.add(buffer.subarray(0, length));
        }
        if (unread.length === 0) {
          const frame = await this.#changed(frames.shift()!, requests.shift()!, timers);
          const prefix = new ByteWriter(4);
          prefix.writeInt32(frame.length);
          unread = concatenate([prefix.written, frame]);
        }
        const part = unread.subarray(0, target.length);
        target.set(part);
        unread = unread.subarray(part.length);
        return part.length;
      },
    };
  }

  async #changed(
    frame: Uint8Array,
    { key, version }: { key: number; version: number },
    timers: Timers,
  ): Promise<Uint8Array> {
    if (key === apiVersions.key && version > this.maxApiVersions) {
      this.hits.reset++;
      throw new NetworkError("reset", "the server closed the connection");
    }
    if (key === fetch.key) {
      return await rewritten(
        frame,
        { api: fetch, version },
        (response) => this.#changedFetch(response, timers),
      );
    }
    if (key === metadata.key && !this.hasTopicIds) {
      return await rewritten(
        frame,
        { api: metadata, version },
        (response) => ({
          ...response,
          topics: response.topics.map((topic) => ({ ...topic, topicId: ZERO_UUID })),
        }),
      );
    }
    const errorCode = this.listOffsetsError;
    if (key === listOffsets.key && errorCode !== null) {
      return await rewritten(frame, { api: listOffsets, version }, (response) => ({
        ...response,
        topics: response.topics.map((topic) => ({
          ...topic,
          partitions: topic.partitions.map((one) => ({ ...one, errorCode })),
        })),
      }));
    }
    if (key !== describeConfigs.key) return frame;
    return await rewritten(frame, { api: describeConfigs, version }, (response) => ({
      ...response,
      results: response.results.map((result) => ({
        ...result,
        configs: result.configs.map((one) => ({ ...one, value: this.configs[one.name] ?? one.value })),
      })),
    }));
  }

  async #changedFetch(response: Decoded<typeof fetch.response>, timers: Timers) {
    const partitions = response.responses.flatMap((topic) => topic.partitions).filter(({ records }) =>
      records?.length
    );
    const bytes = partitions.reduce((total, { records }) => total + records!.length, 0);
    const fault = bytes === 0 ? null : this.onFetch(bytes);
    if (fault !== null) this.hits[fault]++;
    if (fault === "throttle") return { ...response, throttleTimeMs: DELAY_MS, responses: [] };
    if (fault === "empty") await timers.sleep(DELAY_MS);
    for (const partition of partitions) {
      if (fault === "empty") Object.assign(partition, { records: new Uint8Array(0) });
      else this.#corrupt(partition.records!);
    }
    return response;
  }

  #corrupt(records: Uint8Array): void {
    for (const cursor = new BatchCursor(records); cursor.next();) {
      if (!this.isCorrupt(records.subarray(cursor.at, cursor.nextAt))) continue;
      records[cursor.nextAt - 1]! ^= 1;
      this.hits.corrupt++;
    }
  }
}

/** Changes the body of a response of a flexible version. */
async function rewritten<A extends Api>(
  frame: Uint8Array,
  { api, version }: { api: A; version: number },
  change: (response: Decoded<A["response"]>) => unknown,
): Promise<Uint8Array> {
  const reader = new ByteReader(frame);
  reader.readInt32();
  reader.skipTaggedFields();
  const header = frame.subarray(0, reader.position);
  const codec = codecOf(api.response, version);
  const writer = new ByteWriter(frame.length);
  codec.encode(writer, await change(codec.decode(reader) as Decoded<A["response"]>) as never);
  return concatenate([header, writer.written]);
}
