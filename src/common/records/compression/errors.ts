/** The errors for a payload that cannot be decompressed. */

import { DecodeError } from "../../core/errors.ts";

/** The payload does not match its compression type, or its output exceeds the caller's limit. */
export class DecompressError extends DecodeError {
  override readonly name: string = "DecompressError";
  /** "bomb": more output than allowed; "corrupt": malformed; "unsupported": this runtime lacks the codec. */
  readonly reason: "bomb" | "corrupt" | "unsupported";

  constructor(reason: "bomb" | "corrupt" | "unsupported", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Creates the error for a payload whose decompressed size would exceed `maxOutputBytes`. */
export function bomb(codec: string, maxOutputBytes: number): DecompressError {
  return new DecompressError(
    "bomb",
    `decompress ${codec}: the output exceeds the limit of ${maxOutputBytes} bytes`,
  );
}

/** Creates the error for a malformed compressed payload. */
export function corrupt(codec: string, what: string): DecompressError {
  return new DecompressError("corrupt", `decompress ${codec}: ${what}`);
}
