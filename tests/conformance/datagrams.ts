/** What every implementation of datagrams must do. Any of them may be lost, so they are sent until they come. */

import assert from "node:assert/strict";
import type { DatagramSocket } from "../../src/common/platform/network/datagrams.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { eventually } from "../harness/eventually.ts";
import { bytesOf, type Case, failsOnNetwork, textOf } from "./case.ts";

function open({ datagrams }: Platform, address: Address, onText: (text: string) => void) {
  assert(datagrams !== undefined, "the platform has datagrams");
  return datagrams.open(address, (bytes) => onText(textOf(bytes)));
}

async function sendUntil(
  { timers }: Platform,
  send: () => void,
  isThere: () => boolean,
): Promise<void> {
  for (let tries = 0; !isThere(); tries++) {
    assert(tries < 200, "it never arrives");
    send();
    await timers.sleep(10);
  }
}

async function withSockets(sockets: readonly DatagramSocket[], task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } finally {
    for (const socket of sockets) socket.close();
  }
}

export const datagramCases: readonly Case[] = [
  {
    name: "messages arrive whole, one by one, and are answered",
    async run({ platform, host }) {
      const heard: string[] = [];
      const answers: string[] = [];
      const client = await open(platform, { host, port: 0 }, (text) => answers.push(text));
      const server: DatagramSocket = await open(platform, { host, port: 0 }, (text) => {
        heard.push(text);
        server.send(bytesOf(`heard ${text}`), client.address);
      });
      await withSockets([client, server], async () => {
        assert(server.address.port > 0 && server.address.port !== client.address.port);
        const bytes = bytesOf("one");
        await sendUntil(platform, () => client.send(bytes, server.address), () => answers.length > 0);
        await sendUntil(
          platform,
          () => client.send(bytesOf("x".repeat(1200)), server.address),
          () => heard.at(-1)?.length === 1200,
        );
        assert.equal(answers[0], "heard one");
      });
    },
  },
  {
    name: "an address belongs to one socket until that is closed",
    async run({ platform, host }) {
      const first = await open(platform, { host, port: 0 }, () => {});
      await withSockets([first], async () => {
        await failsOnNetwork(["address-in-use"], () => open(platform, first.address, () => {}));
      });
      // The system may need a moment to take the address back.
      await eventually(async () => (await open(platform, first.address, () => {})).close());
    },
  },
  {
    name: "nobody hears of what is sent to nobody, or after the end",
    async run({ platform, host }) {
      const heard: string[] = [];
      const closed = await open(platform, { host, port: 0 }, (text) => heard.push(text));
      closed.close();
      closed.close();
      const socket = await open(platform, { host, port: 0 }, (text) => heard.push(text));
      await withSockets([socket], async () => {
        for (let count = 0; count < 3; count++) {
          socket.send(bytesOf("anybody?"), closed.address);
          closed.send(bytesOf("still here"), socket.address);
          await platform.timers.sleep(10);
        }
        await sendUntil(platform, () => socket.send(bytesOf("me"), socket.address), () => heard.length > 0);
        assert.equal(heard[0], "me");
      });
    },
  },
];
