/**
 * The binary format of gossip datagrams. All numbers are big-endian.
 *
 * | bytes | field |
 * | --- | --- |
 * | 1 | format version |
 * | 1 | message kind |
 * | 4, 4 | sender id, recipient id |
 * | 6 | the sender's incarnation number |
 * | 4 | sequence number of the ping |
 * | 4 | id of the node that the message is about |
 * | 1 | number of membership updates that follow |
 * | 4, 6, 1, 1, 4 each | per update: node id, incarnation number, state, witness count, witness ids |
 *
 * A witness is a node that failed to reach the suspected node.
 */

import { viewOf } from "../../common/core/bytes/buffers.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { News, Standing } from "./types.ts";

/**
 * The kinds of gossip messages:
 * - `ping` asks the recipient for a `response`.
 * - `ask` asks the recipient to ping the node `about`, and to report the result.
 * - `response` reports that the node `about` has responded, either directly or to a ping that an `ask` requested.
 * - `silence` reports that the node `about` has not responded to a ping that an `ask` requested.
 * - `news` carries only membership updates.
 */
export type MessageKind = "ping" | "response" | "ask" | "silence" | "news";

export interface GossipMessage {
  readonly kind: MessageKind;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's incarnation number. */
  readonly incarnation: number;
  readonly number: number;
  readonly about: NodeId;
  readonly news: readonly News[];
}

/** The maximum number of membership updates in one datagram, so that the datagram fits into one packet. */
export const MAX_NEWS = 12;
export const MAX_WITNESSES = 4;
const VERSION = 1;
const HEAD_BYTES = 25;
const NEWS_BYTES = 12;
export const MAX_MESSAGE_BYTES = HEAD_BYTES + MAX_NEWS * (NEWS_BYTES + 4 * MAX_WITNESSES);

const kinds: readonly MessageKind[] = ["ping", "response", "ask", "silence", "news"];
const standings: readonly Standing[] = ["alive", "suspect", "dead"];

export function encodeMessage(message: GossipMessage): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(MAX_MESSAGE_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, VERSION);
  view.setUint8(1, kinds.indexOf(message.kind));
  view.setUint32(2, message.from);
  view.setUint32(6, message.to);
  setUint48(view, 10, message.incarnation);
  view.setUint32(16, message.number);
  view.setUint32(20, message.about);
  const news = message.news.slice(0, MAX_NEWS);
  view.setUint8(24, news.length);
  let at = HEAD_BYTES;
  for (const { id, incarnation, standing, witnesses } of news) {
    const told = witnesses.slice(0, MAX_WITNESSES);
    view.setUint32(at, id);
    setUint48(view, at + 4, incarnation);
    view.setUint8(at + 10, standings.indexOf(standing));
    view.setUint8(at + 11, told.length);
    at += NEWS_BYTES;
    for (const witness of told) {
      view.setUint32(at, witness);
      at += 4;
    }
  }
  return bytes.subarray(0, at);
}

/** Decodes a message; null if the bytes are invalid. */
export function decodeMessage(bytes: Uint8Array): GossipMessage | null {
  if (bytes.length < HEAD_BYTES || bytes.length > MAX_MESSAGE_BYTES) return null;
  const view = viewOf(bytes);
  const kind = kinds[view.getUint8(1)];
  const count = view.getUint8(24);
  if (view.getUint8(0) !== VERSION || kind === undefined || count > MAX_NEWS) return null;
  const news = decodeNews(view, count);
  if (news === null) return null;
  return {
    kind,
    from: view.getUint32(2) as NodeId,
    to: view.getUint32(6) as NodeId,
    incarnation: getUint48(view, 10),
    number: view.getUint32(16),
    about: view.getUint32(20) as NodeId,
    news,
  };
}

/** Decodes the membership updates after the header. Returns null unless there are exactly `count` valid ones. */
function decodeNews(view: DataView, count: number): News[] | null {
  const news: News[] = [];
  let at = HEAD_BYTES;
  while (news.length < count) {
    if (at + NEWS_BYTES > view.byteLength) return null;
    const standing = standings[view.getUint8(at + 10)];
    const witnessCount = view.getUint8(at + 11);
    const end = at + NEWS_BYTES + 4 * witnessCount;
    if (standing === undefined || witnessCount > MAX_WITNESSES || end > view.byteLength) return null;
    const witnesses: NodeId[] = [];
    for (let from = at + NEWS_BYTES; from < end; from += 4) witnesses.push(view.getUint32(from) as NodeId);
    news.push({
      id: view.getUint32(at) as NodeId,
      incarnation: getUint48(view, at + 4),
      standing,
      witnesses,
    });
    at = end;
  }
  return at === view.byteLength ? news : null;
}

function setUint48(view: DataView, at: number, value: number): void {
  view.setUint16(at, Math.floor(value / 2 ** 32));
  view.setUint32(at + 2, value % 2 ** 32);
}

function getUint48(view: DataView, at: number): number {
  return view.getUint16(at) * 2 ** 32 + view.getUint32(at + 2);
}
