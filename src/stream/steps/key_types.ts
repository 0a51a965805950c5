/**
 * Keeps the type of a key with that key. An application reads a key in the format of its source, so the number 5 from
 * `sluice/client` is the text "5", and equals the same bytes from any other producer. Its type is in a header.
 *
 * Between two steps, that header always describes the current key of the record:
 * - A step that replaces a key uses {@link headersOfNewKey}.
 * - A step that emits a key from a store keeps the type in the row, and uses {@link withKeyType}.
 * - Internal topics keep the header, and a sink writes the one that {@link sinkKeyType} returns.
 */

import { type StatedType, statedTypeIn, TYPE_HEADERS } from "../../common/schemas/wire_format.ts";
import { headerOfType, readAsType, typeToState } from "../../common/serdes/default_formats.ts";
import { type AnySerde, type Header, isBytes, jsonSerde, plainSerde } from "../../common/serdes/serde.ts";
import { bytesOfText } from "../../common/serdes/small_bytes.ts";
import type { Windowed } from "../dsl/groups/windows.ts";

export const keyTypeIn = (headers: readonly Header[]): StatedType | null => statedTypeIn("key", headers);

/** Returns `headers` with `type` as the type of the key, or without a type if that is null. */
export function withKeyType(headers: readonly Header[], type: StatedType | null): readonly Header[] {
  if (keyTypeIn(headers) === type) return headers;
  const others = headers.filter(({ key }) => key !== TYPE_HEADERS.key);
  return type === null ? others : [...others, headerOfType("key", type)];
}

const isWindow = (key: unknown): key is Windowed<unknown> =>
  typeof key === "object" && key !== null && "key" in key && "start" in key && "end" in key;

/** Whether a function has returned the key that it was given, or the key within the window that it was given. */
export const isKeptKey = (former: unknown, key: unknown): boolean =>
  key === former || (isWindow(former) && key === former.key);

/** Returns the headers of a record in which `key` replaces `former`. */
export function headersOfNewKey(
  headers: readonly Header[],
  former: unknown,
  key: unknown,
): readonly Header[] {
  return headers.length === 0 || isKeptKey(former, key) ? headers : withKeyType(headers, null);
}

/** Returns the type that a sink states for a key which it writes with `serde`, and which had the type `type`. */
export function sinkKeyType(serde: AnySerde, key: unknown, type: StatedType | null): StatedType | null {
  if (key === null || (type === null && serde !== plainSerde)) return null;
  const isUnparsed = typeof key === "string" || isBytes(key);
  if (serde === plainSerde) return (isUnparsed ? type : null) ?? typeToState("key", key);
  // JSON puts text in quotes, so its bytes are no longer those that the type describes.
  if (serde.serialize === jsonSerde.serialize) return isUnparsed ? null : typeToState("key", key);
  return type;
}

/** Returns a window whose key has the type `type`, for a sink that writes windows as JSON. */
export function typedWindow(window: Windowed<unknown>, type: StatedType | null): Windowed<unknown> {
  if (type === null || type === "bytes" || typeof window.key !== "string") return window;
  return { ...window, key: readAsType(type, bytesOfText(window.key)) };
}
