/** Polyfills for the JavaScript features that Sluice uses and Node 20 lacks. */

import { spareZstd } from "./older_zstd.js";

globalThis[Symbol.for("sluice.spareZstd")] = spareZstd;

Promise.withResolvers ??= function () {
  let resolve, reject;
  const promise = new this((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
};

Map.groupBy ??= function (items, keyOf) {
  const groups = new Map();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
};

/**
 * Unlike the native method, this polyfill does not free the old memory at once. The garbage collector frees it later.
 */
ArrayBuffer.prototype.transfer ??= function (length = this.byteLength) {
  const moved = structuredClone(this, { transfer: [this] });
  if (length === moved.byteLength) return moved;
  const resized = new ArrayBuffer(length);
  new Uint8Array(resized).set(new Uint8Array(moved, 0, Math.min(length, moved.byteLength)));
  return resized;
};
