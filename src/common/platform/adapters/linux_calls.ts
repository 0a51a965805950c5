/**
 * Linux system calls that move socket data with fewer copies than the runtimes' own functions. They send from a file to
 * a socket, and receive from a socket directly into the target buffer.
 *
 * The calls never block: sockets are non-blocking, and file data is sent only if it is in the page cache.
 *
 * If {@link loadLibc} or the kernel does not support the calls, this module reports that no file data is in the page
 * cache. Callers then never use sendfile. The check assumes pages of 4 KiB.
 */

import process from "node:process";
import { loadLibc } from "./libc.ts";

type Pointer = Uint8Array | Int32Array | BigInt64Array | BigUint64Array;

interface Calls {
  /** Returns how many bytes were sent, -1 when none could be. */
  sendfile(socket: number, file: number, position: Pointer, length: number): number;
  send(socket: number, bytes: Pointer, length: number, flags: number): number;
  recv(socket: number, target: Pointer, length: number, flags: number): number;
  setsockopt(socket: number, level: number, option: number, value: Pointer, length: number): number;
  syscall(number: number, file: number, range: Pointer, result: Pointer, flags: number): number;
}

const SIGNATURES = {
  sendfile: { args: ["i32", "i32", "ptr", "u64"], returns: "i64_fast" },
  send: { args: ["i32", "ptr", "u64", "i32"], returns: "i64_fast" },
  recv: { args: ["i32", "ptr", "u64", "i32"], returns: "i64_fast" },
  setsockopt: { args: ["i32", "i32", "i32", "ptr", "u32"], returns: "i32" },
  syscall: { args: ["i64", "i32", "ptr", "ptr", "u32"], returns: "i64_fast" },
};

/** cachestat(2), since Linux 6.5; the same number on every architecture. */
const SYS_CACHESTAT = 451;
const MSG_DONTWAIT = 0x40;
const MSG_NOSIGNAL = 0x4000;
const MSG_MORE = 0x8000;
const IPPROTO_TCP = 6;
const TCP_CORK = 3;
const TCP_CONGESTION = 13;
const PAGE_BYTES = 4096;

/** The loaded system calls. They are loaded on first use, because not every node needs them. */
let loaded: { readonly calls: Calls | null } | null = null;

function available(): Calls | null {
  loaded ??= { calls: process.platform === "linux" ? loadLibc<Calls>(SIGNATURES) : null };
  return loaded.calls;
}

const position = new BigInt64Array(1);
const cacheRange = new BigUint64Array(2);
/**
 * The result buffer of cachestat(2). Its five counts are the pages that are cached, dirty, under writeback, evicted,
 * and recently evicted.
 */
const cacheCounts = new BigUint64Array(5);

/** Whether a whole range of a file is in the page cache; false if the system does not report that. */
export function isCached(descriptor: number, from: number, length: number): boolean {
  const calls = available();
  if (calls === null || length <= 0) return false;
  cacheRange[0] = BigInt(from);
  cacheRange[1] = BigInt(length);
  if (calls.syscall(SYS_CACHESTAT, descriptor, cacheRange, cacheCounts, 0) !== 0) return false;
  const pages = Math.floor((from + length - 1) / PAGE_BYTES) - Math.floor(from / PAGE_BYTES) + 1;
  return Number(cacheCounts[0]!) >= pages;
}

/** Sends part of a file; returns how many bytes the socket accepted, 0 for any failure. */
export function sendFile(socket: number, file: number, from: number, length: number): number {
  const calls = available();
  if (calls === null) return 0;
  position[0] = BigInt(from);
  return Math.max(0, calls.sendfile(socket, file, position, length));
}

/** Whether the calls of this module can be made. */
export function hasLinuxCalls(): boolean {
  return available() !== null;
}

/** Sends up to `length` bytes. Returns how many the socket accepted, or 0 on any failure. */
export function sendNow(socket: number, bytes: Uint8Array, length: number): number {
  return Math.max(0, available()?.send(socket, bytes, length, MSG_DONTWAIT | MSG_NOSIGNAL) ?? 0);
}

/**
 * Sends bytes, and tells the kernel that more follow immediately. Returns how many bytes the socket accepted, or 0 on
 * any failure.
 */
export function sendBefore(socket: number, bytes: Uint8Array): number {
  const calls = available();
  if (calls === null) return 0;
  return Math.max(0, calls.send(socket, bytes, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL | MSG_MORE));
}

/**
 * Receives as much available data as fits into `target`, and returns the number of bytes. Returns 0 if there is no
 * data, at the end of the stream, or on failure.
 */
export function receive(socket: number, target: Uint8Array): number {
  const calls = available();
  if (calls === null) return 0;
  return Math.max(0, calls.recv(socket, target, target.length, MSG_DONTWAIT));
}

const corked = new Int32Array([1]);
const uncorked = new Int32Array([0]);

/** Sets or clears TCP_CORK. A corked socket sends only full segments; uncorking sends the rest. */
export function cork(socket: number, on: boolean): void {
  available()?.setsockopt(socket, IPPROTO_TCP, TCP_CORK, on ? corked : uncorked, 4);
}

/**
 * The name of the Reno TCP congestion control. It does not pace, every kernel has it, and using it needs no privileges.
 */
const RENO = new TextEncoder().encode("reno");

/**
 * Turns off TCP pacing for a connection within this machine.
 *
 * With pacing, congestion control algorithms such as BBR limit the sender's rate to the estimated bandwidth. On a local
 * connection, that estimate measures only scheduling delays. So pacing has no benefit there, and its timers cost time.
 */
export function sendUnpaced(socket: number): void {
  available()?.setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, RENO, RENO.length);
}
