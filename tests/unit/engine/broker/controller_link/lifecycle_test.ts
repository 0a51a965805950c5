/** A broker's heartbeats: when they are sent, and what follows from the answers (KIP-631). */

import assert from "node:assert/strict";
import type { ControllerChannel } from "../../../../../src/engine/broker/controller_link/controller_channel.ts";
import { BrokerLifecycle } from "../../../../../src/engine/broker/controller_link/lifecycle.ts";
import { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import type { NodeId, Offset, Uuid } from "../../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { METADATA_VERSION, MetadataVersion } from "../../../../../src/common/metadata/features.ts";
import type { BrokerImage, MetadataImage } from "../../../../../src/common/metadata/image.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { BrokerHeartbeatRequest } from "../../../../../src/common/protocol/messages/63_broker_heartbeat.ts";
import type { Api } from "../../../../../src/common/protocol/schema.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { NO_JITTER } from "../../../../harness/no_jitter.ts";

type Answer = { errorCode?: number; isFenced?: boolean; shouldShutDown?: boolean } | Error;

const EPOCH = 10;

class World {
  readonly time = new ManualTime();
  readonly metadata = new MetadataCache("cluster", this.time);
  readonly heartbeats: BrokerHeartbeatRequest[] = [];
  readonly warnings: string[] = [];
  readonly infos: string[] = [];
  registrations = 0;
  registrationError: number = ErrorCode.NONE;
  registrationDelay: () => Promise<void> = () => Promise.resolve();
  answer: (request: BrokerHeartbeatRequest) => Answer = () => ({});
  #onChange: () => void = () => {};
  readonly lifecycle: BrokerLifecycle;

  constructor() {
    const channel = {
      send: (api: Api, request: unknown) => this.#answer(api, request),
      onChange: (listener: () => void) => {
        this.#onChange = listener;
        return () => {};
      },
    };
    this.lifecycle = new BrokerLifecycle({
      random: NO_JITTER,
      nodeId: 1 as NodeId,
      clusterId: "cluster",
      incarnationId: "i" as Uuid,
      rack: null,
      endpoints: [],
      features: [],
      logDirs: ["d" as Uuid],
      previousEpoch: -1,
      heartbeatIntervalMs: 2_000,
      sessionTimeoutMs: 9_000,
      channel: channel as unknown as ControllerChannel,
      metadata: this.metadata,
      clock: this.time.clock,
      timers: this.time,
      logger: {
        ...silentLogger,
        info: (message: string) => void this.infos.push(message),
        warn: (message: string) => void this.warnings.push(message),
      },
      directories: () => ({ offline: [], cordoned: [], full: [], slow: [] }),
      onRegistered: () => {},
    });
  }

  async #answer(api: Api, request: unknown): Promise<unknown> {
    await Promise.resolve();
    if (api.name === "BrokerRegistration") {
      this.registrations++;
      await this.registrationDelay();
      return { errorCode: this.registrationError, brokerEpoch: EPOCH };
    }
    this.heartbeats.push(request as BrokerHeartbeatRequest);
    const answer = this.answer(request as BrokerHeartbeatRequest);
    if (answer instanceof Error) throw answer;
    return { errorCode: 0, isFenced: false, shouldShutDown: false, ...answer };
  }

  /** Everything that is ready runs. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    await new Promise((resolve) => setTimeout(resolve, 0));
  }

  async advance(byMs: number): Promise<void> {
    this.time.advance(byMs);
    await this.settle();
  }

  changeController(): void {
    this.#onChange();
  }

  /** Metadata with these brokers is in force. */
  publish(offset: number, brokers: readonly Partial<BrokerImage>[] = []): void {
    const image: MetadataImage = {
      ...this.metadata.image,
      offset: offset as Offset,
      brokers: new Map(brokers.map((broker) => [broker.id!, broker as BrokerImage])),
    };
    this.metadata.publish(image);
  }
}

Deno.test("a broker sends one heartbeat per interval, and one immediately when the controller changes", async () => {
  const world = new World();
  world.publish(EPOCH);
  await world.lifecycle.start();
  await world.settle();
  assert.equal(world.heartbeats.length, 1);
  await world.advance(1_999);
  assert.equal(world.heartbeats.length, 1);
  await world.advance(1);
  assert.equal(world.heartbeats.length, 2);
  world.changeController();
  await world.settle();
  assert.equal(world.heartbeats.length, 3);
});

Deno.test("a fenced broker sends a heartbeat immediately when it has caught up with the metadata", async () => {
  const world = new World();
  world.answer = ({ currentMetadataOffset }) => ({ isFenced: currentMetadataOffset < EPOCH });
  const started = world.lifecycle.start();
  await world.settle();
  assert.equal(world.heartbeats.at(-1)?.currentMetadataOffset, -1);
  world.publish(EPOCH);
  await world.settle();
  assert.equal(world.heartbeats.at(-1)?.currentMetadataOffset, EPOCH);
  await started;
});

Deno.test("a broker sends a heartbeat immediately when its metadata shows another broker's controlled shutdown", async () => {
  const world = new World();
  const other = { id: 2 as NodeId, fenced: false, inControlledShutdown: false };
  world.publish(EPOCH, [other]);
  await world.lifecycle.start();
  await world.settle();
  const before = world.heartbeats.length;
  world.publish(EPOCH + 1, [{ ...other, rack: "elsewhere" }]);
  await world.settle();
  assert.equal(world.heartbeats.length, before);
  world.publish(EPOCH + 2, [{ ...other, inControlledShutdown: true }]);
  await world.settle();
  assert.equal(world.heartbeats.at(-1)?.currentMetadataOffset, EPOCH + 2);
  // Also when it learns of that while a heartbeat is under way.
  world.publish(EPOCH + 3, [other]);
  world.answer = ({ currentMetadataOffset }) => {
    if (currentMetadataOffset < EPOCH + 4) {
      world.publish(EPOCH + 4, [{ ...other, inControlledShutdown: true }]);
    }
    return {};
  };
  await world.advance(2_000);
  assert.equal(world.heartbeats.at(-1)?.currentMetadataOffset, EPOCH + 4);
});

Deno.test("a stopping broker repeats its controlled shutdown heartbeat until the controller agrees, and logs repeated failures once", async () => {
  const world = new World();
  world.publish(EPOCH);
  await world.lifecycle.start();
  await world.settle();
  world.answer = () => new NetworkError("timeout", "nobody is there");
  await world.advance(2_000);
  for (let attempt = 0; attempt < 5; attempt++) await world.advance(100);
  assert.deepEqual([world.infos, world.warnings], [["no response to a heartbeat"], []]);
  let asked = 0;
  world.answer = ({ wantShutDown }) => ({ shouldShutDown: wantShutDown && ++asked === 3 });
  await world.advance(100);
  const stopped = world.lifecycle.stop();
  await world.settle();
  for (let turn = 0; turn < 2; turn++) await world.advance(20);
  await stopped;
  assert.equal(asked, 3);
  const { length } = world.heartbeats;
  await world.advance(10_000);
  assert.equal(world.heartbeats.length, length);
});

Deno.test("a broker's shutdown completes even if no controller responds to its heartbeats", async () => {
  const world = new World();
  world.publish(EPOCH);
  await world.lifecycle.start();
  world.answer = () => new NetworkError("timeout", "nobody is there");
  await world.lifecycle.stop();
  assert.equal(world.heartbeats.at(-1)?.wantShutDown, true);
});

Deno.test("a broker fails to start after getting DUPLICATE_BROKER_REGISTRATION for longer than a session timeout", async () => {
  const world = new World();
  world.registrationError = ErrorCode.DUPLICATE_BROKER_REGISTRATION;
  let failure: unknown;
  world.lifecycle.start().catch((error) => failure = error);
  for (let passedMs = 0; passedMs < 10_000; passedMs += 100) await world.advance(100);
  assert.equal(failure, undefined);
  for (let passedMs = 0; passedMs < 1_500; passedMs += 100) await world.advance(100);
  assert.match(String(failure), /node\.id: 1 is in use by/);
  assert.equal(world.warnings.length, 1);
});

Deno.test("a broker retries its registration and starts although a DUPLICATE_BROKER_REGISTRATION response took longer than a session", async () => {
  // An answer that took longer than a session made the next round the last (seed 101011 of 120 s, 4 nodes).
  const world = new World();
  world.publish(EPOCH);
  world.registrationError = ErrorCode.DUPLICATE_BROKER_REGISTRATION;
  world.registrationDelay = () => world.time.sleep(20_000);
  const start = world.lifecycle.start();
  await world.settle();
  await world.advance(20_000);
  world.registrationError = ErrorCode.NONE;
  world.registrationDelay = () => Promise.resolve();
  await world.advance(100);
  await start;
  assert.equal(world.registrations, 2);
});

Deno.test("a broker keeps retrying its registration if the controller stops responding after DUPLICATE_BROKER_REGISTRATION", async () => {
  // It stood still before the session of the last process was over (seed 550338 of 120 s, 7 nodes).
  const world = new World();
  world.publish(EPOCH);
  world.registrationError = ErrorCode.DUPLICATE_BROKER_REGISTRATION;
  const start = world.lifecycle.start();
  await world.settle();
  world.registrationDelay = async () => {
    await world.time.sleep(20_000);
    throw new NetworkError("timeout", "nobody is there");
  };
  await world.advance(100);
  await world.advance(20_000);
  world.registrationDelay = () => Promise.resolve();
  world.registrationError = ErrorCode.NONE;
  await world.advance(100);
  await start;
});

Deno.test("a controller pause extends the time for which a broker retries after DUPLICATE_BROKER_REGISTRATION", async () => {
  // It forgives everybody that time, in which it could not hear them (seed 851925 of 120 s, 7 nodes).
  const world = new World();
  world.publish(EPOCH);
  world.registrationError = ErrorCode.DUPLICATE_BROKER_REGISTRATION;
  const start = world.lifecycle.start();
  for (let passedMs = 0; passedMs < 8_000; passedMs += 100) await world.advance(100);
  world.registrationDelay = () => world.time.sleep(5_000);
  await world.advance(100);
  world.registrationDelay = () => Promise.resolve();
  await world.advance(5_000);
  await world.advance(100);
  world.registrationError = ErrorCode.NONE;
  await world.advance(100);
  await start;
});

Deno.test("a broker registers again with its log directories once a metadata version upgrade adds support for directory ids", async () => {
  const world = new World();
  const registered = { id: 1 as NodeId, epoch: EPOCH, logDirs: [] };
  world.publish(EPOCH, [registered]);
  await world.lifecycle.start();
  await world.advance(2_000);
  assert.equal(world.registrations, 1);
  const features = new Map([[METADATA_VERSION, MetadataVersion.V3_7_IV2]]);
  world.metadata.publish({ ...world.metadata.image, features });
  await world.advance(2_000);
  assert.equal(world.registrations, 2);
  world.publish(EPOCH + 1, [{ ...registered, logDirs: ["d" as Uuid] }]);
  await world.advance(2_000);
  assert.equal(world.registrations, 2);
});

Deno.test("a broker counts as connected to the controller for one session timeout after sending its last successful heartbeat", async () => {
  const world = new World();
  world.publish(EPOCH);
  assert.equal(world.lifecycle.hasValidSession, false);
  await world.lifecycle.start();
  await world.settle();
  assert.equal(world.lifecycle.hasValidSession, true);
  world.answer = () => new NetworkError("timeout", "nobody is there");
  await world.advance(8_999);
  assert.equal(world.lifecycle.hasValidSession, true);
  await world.advance(1);
  assert.equal(world.lifecycle.hasValidSession, false);
  world.answer = () => ({ isFenced: true });
  await world.advance(100);
  assert.equal(world.lifecycle.hasValidSession, false);
  world.answer = () => ({});
  await world.advance(100);
  assert.equal(world.lifecycle.hasValidSession, true);
});
