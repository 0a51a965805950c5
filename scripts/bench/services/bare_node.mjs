/**
 * The least that one of three brokers must do for the load of many small services, for Bun:
 *
 *     bun bare_node.mjs NODE DIRECTORY METRICS_PORT CLIENT_PORT,... PEER_PORT,...
 *
 * A leader verifies a batch's CRC, appends it to the partition's file, and sends it to both other nodes. They verify and
 * append it too, and acknowledge. The leader then responds to the producer and to the waiting fetches, from memory. An
 * offset commit is replicated in the same way. There is no index, idempotence, authorization, quorum or recovery.
 */

import { Buffer } from "node:buffer";
import { openSync, writeSync } from "node:fs";
import process from "node:process";
import { setImmediate } from "node:timers";
import { crc32c } from "../../../src/common/records/checksums/crc32c.ts";
import { controlPlane, NODES, PARTITIONS } from "./bare_control.mjs";

const { Bun } = globalThis;
const hostname = "127.0.0.1";
const [nodeText, directory, metricsPort, ...portLists] = process.argv.slice(2);
const self = Number(nodeText);
const [clientPorts, peerPorts] = portLists.map((list) => list.split(",").map(Number));
const control = controlPlane(clientPorts);

const [PRODUCE, FETCH, OFFSET_COMMIT, HEARTBEAT] = [0, 1, 8, 12];
const API_NAMES = {
  [PRODUCE]: "Produce",
  [FETCH]: "Fetch",
  [OFFSET_COMMIT]: "OffsetCommit",
  [HEARTBEAT]: "Heartbeat",
};
/** The positions of fields in a record batch. */
const BATCH = { crc: 17, checked: 21, lastOffsetDelta: 23 };
/** Partition 0 stands for `__consumer_offsets`. */
const COMMITS = 0;
const TOPIC_PREFIX_BYTES = "service-".length;
/** A partition keeps at least this many batches in memory, which is enough for consumers that join late. */
const KEPT_BATCHES = 1_024;
/** One timer ends all waiting fetches that are due. */
const EXPIRY_INTERVAL_MS = 100;

const requests = { Produce: 0, Fetch: 0, OffsetCommit: 0, Heartbeat: 0, Forward: 0, other: 0 };
const partitions = [];
/** The buffer in which each response is built. */
const out = Buffer.alloc(4 * 1024 * 1024);

function partitionAt(id) {
  return partitions[id] ??= {
    id,
    file: openSync(`${directory}/${id}.log`, "w"),
    endOffset: 0,
    highWatermark: 0,
    batches: [],
    readers: [],
  };
}

/** Finds a partition by the bytes of its topic's name, which begin with their length at `nameAt`. */
function partitionNamed(frame, nameAt, index) {
  let service = 0;
  const end = afterString(frame, nameAt);
  for (let at = nameAt + 2 + TOPIC_PREFIX_BYTES; at < end; at++) service = service * 10 + frame[at] - 0x30;
  const partition = partitionAt(1 + service * PARTITIONS + index);
  partition.name ??= Buffer.from(frame.subarray(nameAt, end));
  partition.index = index;
  return partition;
}

const afterString = (frame, at) => at + 2 + Math.max(0, frame.readInt16BE(at));

/** Offsets stay below 2^31, so only the lower half of an int64 is used. Returns the next position. */
const writeOffset = (offset, at) => out.writeInt32BE(offset, out.writeInt32BE(offset < 0 ? -1 : 0, at));

/** The load keeps so little in flight that a socket takes every write. */
function send(socket, bytes, length) {
  if (socket.write(bytes, 0, length) < length && socket.readyState > 0) {
    throw new Error("the socket's buffer is full");
  }
}

/** Calls `onFrame` with the bytes and the range of each complete frame, and keeps an incomplete one. */
function readFrames(socket, chunk, onFrame) {
  const { data } = socket;
  const bytes = data.rest === null ? chunk : Buffer.concat([data.rest, chunk]);
  let at = 0;
  while (at + 4 <= bytes.length && at + 4 + bytes.readInt32BE(at) <= bytes.length) {
    const end = at + 4 + bytes.readInt32BE(at);
    onFrame(socket, bytes, at + 4, end);
    at = end;
  }
  data.rest = at === bytes.length ? null : bytes.subarray(at);
}

function store(partition, bytes) {
  const isValid = partition.id === COMMITS ||
    crc32c(bytes.subarray(BATCH.checked)) >>> 0 === bytes.readUInt32BE(BATCH.crc);
  if (!isValid) throw new Error("a batch has a wrong CRC");
  writeSync(partition.file, bytes);
}

// Replication. The appends of one event-loop iteration go to each follower in one write.

const followers = [];
const forwarded = Buffer.alloc(4 * 1024 * 1024);
let forwardedBytes = 0;
/** The appends that a follower has yet to acknowledge, oldest first. */
const unconfirmed = [];
let confirmedCount = 0;

function replicate(partition, bytes, response) {
  store(partition, bytes);
  if (forwardedBytes === 0) setImmediate(forward);
  const at = forwarded.writeInt32BE(partition.id, forwarded.writeInt32BE(4 + bytes.length, forwardedBytes));
  forwarded.set(bytes, at);
  forwardedBytes = at + bytes.length;
  const append = {
    partition,
    bytes,
    baseOffset: partition.endOffset,
    endOffset: partition.endOffset,
    response,
  };
  response.missing++;
  unconfirmed.push(append);
  return append;
}

function forward() {
  if (followers.length < NODES - 1) throw new Error("a follower is not connected");
  for (const follower of followers) send(follower, forwarded, forwardedBytes);
  forwardedBytes = 0;
}

function onForwarded(socket, bytes, at, end) {
  store(partitionAt(bytes.readInt32BE(at)), bytes.subarray(at + 4, end));
  socket.data.count++;
}

function onAcknowledged(socket, chunk) {
  requests.Forward++;
  socket.data.count = chunk.readInt32BE(chunk.length - 4);
  const count = Math.min(followers[0].data.count, followers[1].data.count);
  for (; confirmedCount < count; confirmedCount++) {
    const { partition, endOffset, response } = unconfirmed.shift();
    partition.highWatermark = endOffset;
    if (--response.missing === 0) flushResponses(response.socket);
    for (const reader of partition.readers) if (reader.data.dueMs > 0) respondToFetch(reader);
  }
}

// Clients. A response that waits for replication keeps its place in the connection's order.

function newResponse(socket, correlationId) {
  const response = { socket, correlationId, missing: 0, appends: [], body: null };
  socket.data.responses.push(response);
  return response;
}

function flushResponses(socket) {
  const { responses } = socket.data;
  while (responses[0]?.missing === 0) {
    const { correlationId, appends, body } = responses.shift();
    if (body !== null) out.set(body, 8);
    sendResponse(socket, correlationId, body === null ? writeProduced(appends) : 8 + body.length);
  }
}

function sendResponse(socket, correlationId, end) {
  out.writeInt32BE(correlationId, out.writeInt32BE(end - 4, 0));
  send(socket, out, end);
}

/** Writes the topic of a partition, of which each client has one, and the number of its partitions. */
function writeTopic({ name }, count, at) {
  out.set(name, out.writeInt32BE(1, at));
  return out.writeInt32BE(count, at + 4 + name.length);
}

function onProduce(response, frame, bodyAt) {
  const nameAt = afterString(frame, bodyAt) + 10;
  let at = afterString(frame, nameAt) + 4;
  for (let count = frame.readInt32BE(at - 4); count > 0; count--) {
    const partition = partitionNamed(frame, nameAt, frame.readInt32BE(at));
    const batch = frame.subarray(at + 8, at + 8 + frame.readInt32BE(at + 4));
    at += 8 + batch.length;
    batch.writeInt32BE(partition.endOffset, 4);
    const append = replicate(partition, batch, response);
    append.endOffset = partition.endOffset += batch.readInt32BE(BATCH.lastOffsetDelta) + 1;
    response.appends.push(append);
    if (partition.batches.push(append) > 2 * KEPT_BATCHES) partition.batches.splice(0, KEPT_BATCHES);
  }
}

function writeProduced(appends) {
  let at = writeTopic(appends[0].partition, appends.length, 8);
  for (const { partition, baseOffset } of appends) {
    at = out.writeInt16BE(0, out.writeInt32BE(partition.index, at));
    at = writeOffset(0, writeOffset(-1, writeOffset(baseOffset, at)));
    at = out.writeInt16BE(-1, out.writeInt32BE(0, at));
  }
  return out.writeInt32BE(0, at);
}

/** The connections that have fetched. Each is one fetch session. */
const readers = new Set();

function onFetch(socket, correlationId, frame, bodyAt) {
  const { data } = socket;
  const isFull = frame.readInt32BE(bodyAt + 21) <= 0;
  if (frame.readInt32BE(bodyAt + 25) > 0) {
    const nameAt = bodyAt + 29;
    let at = afterString(frame, nameAt) + 4;
    for (let count = frame.readInt32BE(at - 4); count > 0; count--, at += 28) {
      const partition = partitionNamed(frame, nameAt, frame.readInt32BE(at));
      if (!data.offsets.has(partition)) partition.readers.push(socket);
      data.offsets.set(partition, frame.readInt32BE(at + 12));
    }
  }
  data.fetchId = correlationId;
  data.dueMs = performance.now() + frame.readInt32BE(bodyAt + 4);
  if (isFull) readers.add(socket);
  let hasRecords = false;
  for (const [partition, offset] of data.offsets) hasRecords ||= offset < partition.highWatermark;
  if (isFull || hasRecords) respondToFetch(socket, isFull);
}

function respondToFetch(socket, isFull = false) {
  const { data } = socket;
  const topicsAt = out.writeInt32BE(1, out.writeInt16BE(0, out.writeInt32BE(0, 8)));
  let end = out.writeInt32BE(0, topicsAt);
  let count = 0;
  for (const [partition, offset] of data.offsets) {
    if (!isFull && offset >= partition.highWatermark) continue;
    const firstAt = writeTopic(partition, ++count, topicsAt);
    end = writeFetched(partition, offset, count === 1 ? firstAt : end);
  }
  data.dueMs = 0;
  sendResponse(socket, data.fetchId, end);
}

function writeFetched({ index, highWatermark, batches }, offset, from) {
  let at = out.writeInt16BE(0, out.writeInt32BE(index, from));
  at = writeOffset(0, writeOffset(highWatermark, writeOffset(highWatermark, at)));
  const lengthAt = out.writeInt32BE(-1, out.writeInt32BE(-1, at));
  at = lengthAt + 4;
  let next = batches.length;
  while (next > 0 && batches[next - 1].endOffset > offset) next--;
  if (batches[next]?.baseOffset > offset) throw new Error("a consumer has fallen too far behind");
  for (; batches[next]?.endOffset <= highWatermark; next++) {
    out.set(batches[next].bytes, at);
    at += batches[next].bytes.length;
  }
  out.writeInt32BE(at - lengthAt - 4, lengthAt);
  return at;
}

/** The throttle time and the error code. */
const HEARTBEAT_BODY = Buffer.alloc(6);

function onRequest(socket, frame, at, end) {
  const apiKey = frame.readInt16BE(at);
  const correlationId = frame.readInt32BE(at + 4);
  const bodyAt = afterString(frame, at + 8);
  requests[API_NAMES[apiKey] ?? "other"]++;
  if (apiKey === FETCH) return onFetch(socket, correlationId, frame, bodyAt);
  const response = newResponse(socket, correlationId);
  if (apiKey === PRODUCE) return onProduce(response, frame, bodyAt);
  if (apiKey === HEARTBEAT) {
    response.body = HEARTBEAT_BODY;
    return flushResponses(socket);
  }
  const body = frame.subarray(bodyAt, end);
  response.missing++;
  if (apiKey === OFFSET_COMMIT) replicate(partitionAt(COMMITS), body, response);
  control(apiKey, frame.readInt16BE(at + 2), body).then((encoded) => {
    response.body = encoded;
    if (--response.missing === 0) flushResponses(socket);
  });
}

/** Without a handler for errors, Bun would only print them. */
function fail(_socket, error) {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
}

function listen(port, open, data) {
  const onOpen = (socket) => {
    socket.setNoDelay(true);
    open(socket);
  };
  Bun.listen({ hostname, port, socket: { open: onOpen, data, error: fail } });
}

async function follow(port) {
  const acknowledgement = Buffer.alloc(4);
  const onData = (socket, chunk) => {
    readFrames(socket, chunk, onForwarded);
    send(socket, acknowledgement, acknowledgement.writeInt32BE(socket.data.count));
  };
  const options = { hostname, port, data: { rest: null, count: 0 }, socket: { data: onData, error: fail } };
  // The other node may not be listening yet.
  let socket = null;
  while ((socket = await Bun.connect(options).catch(() => null)) === null) await Bun.sleep(50);
  socket.setNoDelay(true);
}

listen(peerPorts[self], (socket) => {
  socket.data = { count: 0 };
  followers.push(socket);
}, onAcknowledged);
await Promise.all(peerPorts.filter((_, node) => node !== self).map(follow));
listen(
  clientPorts[self],
  (socket) => socket.data = { rest: null, responses: [], offsets: new Map(), fetchId: 0, dueMs: 0 },
  (socket, chunk) => readFrames(socket, chunk, onRequest),
);
setInterval(() => {
  const nowMs = performance.now();
  for (const socket of readers) {
    if (socket.data.dueMs > 0 && socket.data.dueMs <= nowMs) respondToFetch(socket);
  }
}, EXPIRY_INTERVAL_MS);
const metricLines = () =>
  Object.entries(requests).map(([api, count]) => `sluice_requests_total{api="${api}"} ${count}\n`);
Bun.serve({ hostname, port: Number(metricsPort), fetch: () => new Response(metricLines().join("")) });
