/**
 * The least that three replicas must do with `acks=all`, for Bun. The leader appends each frame to its file and sends it
 * to its followers. They append it, and report how many frames they have. The leader answers when both have a frame.
 * Each node computes the CRC of all bytes, and a large chunk is sent from the file. Nothing is parsed or indexed.
 *
 *     bun bare_replica.mjs leader FILE CLIENT_PORT FOLLOWER_PORT
 *     bun bare_replica.mjs follower FILE FOLLOWER_PORT
 */

import { Buffer } from "node:buffer";
import { openSync, writeSync } from "node:fs";
import process from "node:process";
import { SENT_FROM_BYTES } from "../../../src/engine/log/read/file_records.ts";
import { sendFile } from "../../../src/common/platform/adapters/linux_calls.ts";
import { extendCrc32c } from "../../../src/common/records/checksums/crc32c.ts";

const { Bun } = globalThis;
const [role, path, ...ports] = process.argv.slice(2);
const file = openSync(path, "w+");
let [sizeBytes, crc] = [0, 0];
const hostname = "127.0.0.1";
/** An empty response: its length, and a correlation id. */
const ANSWER = Buffer.from([0, 0, 0, 4, 0, 0, 0, 7]);

/** Returns a function that takes the next chunk of a stream, and returns how many frames have ended so far. */
function frameCounter() {
  let [count, missing, length, lengthBytes] = [0, 0, 0, 0];
  return (chunk) => {
    for (let at = 0; at < chunk.length;) {
      if (missing === 0) {
        length = length << 8 | chunk[at++];
        if (++lengthBytes === 4) [missing, length, lengthBytes] = [length, 0, 0];
        continue;
      }
      const part = Math.min(missing, chunk.length - at);
      at += part;
      if ((missing -= part) === 0) count++;
    }
    return count;
  };
}

function append(chunk) {
  crc = extendCrc32c(crc, chunk);
  sizeBytes += writeSync(file, chunk);
}

/** The loads keep so little in flight that a socket takes every write. */
function send(socket, bytes) {
  if (socket.write(bytes) < bytes.length) throw new Error("the socket's buffer is full");
}

function lead(clientPort, followerPort) {
  const followers = new Map();
  let client;
  let answered = 0;
  const onProgress = (socket, chunk) => {
    followers.set(socket, chunk.readInt32BE(chunk.length - 4));
    const count = Math.min(...followers.values()) - answered;
    answered += count;
    if (count > 0) send(client, Buffer.alloc(count * ANSWER.length, ANSWER));
  };
  const onFrames = (socket, chunk) => {
    client = socket;
    append(chunk);
    const { length } = chunk;
    for (const follower of followers.keys()) {
      const sent = length < SENT_FROM_BYTES ? 0 : sendFile(follower.fd, file, sizeBytes - length, length);
      if (sent < length) send(follower, chunk.subarray(sent));
    }
  };
  Bun.listen({
    hostname,
    port: followerPort,
    socket: { open: (one) => void (one.setNoDelay(true), followers.set(one, 0)), data: onProgress },
  });
  Bun.listen({ hostname, port: clientPort, socket: { data: onFrames } });
}

async function follow(port) {
  const countFrames = frameCounter();
  const progress = Buffer.alloc(4);
  const onFrames = (socket, chunk) => {
    append(chunk);
    progress.writeInt32BE(countFrames(chunk));
    send(socket, progress);
  };
  await Bun.connect({ hostname, port, socket: { data: onFrames, close: () => process.exit() } });
}

if (role === "leader") lead(...ports.map(Number));
else await follow(Number(ports[0]));
