import assert from "node:assert/strict";
import { Prng } from "../../simulator/prng.ts";
import { GossipPart } from "../../../src/node/gossip_part.ts";
import type { StallSeries } from "../../../src/common/platform/network/datagrams.ts";
import { ManualTime } from "../../harness/log_world.ts";

Deno.test("gossip starts contacting a newly added quorum voter even though no broker registration has changed", async () => {
  const time = new ManualTime();
  let ports: number[] = [];
  const socket = {
    send() {},
    close() {},
    sendInStalls: (series: StallSeries[]) => ports = series.map(({ to }) => to.port),
  };
  const platform = {
    clock: time.clock,
    timers: time,
    random: new Prng(1),
    datagrams: { open: () => socket },
  };
  const peer = { id: 2, endpoints: [{ host: "127.0.0.1", port: 2 }] };
  const image = { brokers: new Map(), controllers: new Map([[2, peer]]) };
  let publish = (_image: unknown) => {};
  const quorum = {
    image,
    voters: [{ id: 1 }],
    pauses: { clock: time.clock, timers: time, pausedMs: () => 0 },
    onLeadership: () => () => {},
    onImage(listener: typeof publish) {
      publish = listener;
      return () => {};
    },
  };
  const place = { id: 1, member: { quorum }, keys: { signing: new Uint8Array(32) } };
  const part = new GossipPart({ platform } as never, place as never);
  await Promise.resolve();
  assert.deepEqual(ports, []);
  quorum.voters = [{ id: 1 }, { id: 2 }];
  publish(image);
  assert.deepEqual(ports, [2]);
  part.stop();
});
