/** Checks the code signature of a 64-bit Mach-O executable, on systems that lack Apple's `codesign`. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";

const MH_MAGIC_64 = 0xfeedfacf;
const LC_SEGMENT_64 = 0x19;
const LC_CODE_SIGNATURE = 0x1d;
const CODE_DIRECTORY_MAGIC = 0xfade0c02;

/** The byte offsets of fields. The signature is big-endian, and the rest of the file is little-endian. */
const HEADER = { commandCount: 16, commandBytes: 20, end: 32 };
const COMMAND = { size: 4, dataOffset: 8, fileOffset: 40, fileSize: 48 };
const SIGNATURE = { firstBlobOffset: 16 };
const DIRECTORY = { hashOffset: 16, codeLimit: 32, pageSizeLog2: 39 };

/** Returns the load commands as views of the file. */
function loadCommands(file: Buffer): Buffer[] {
  assert.equal(file.readUInt32LE(), MH_MAGIC_64, "expected a 64-bit Mach-O file");
  const commands: Buffer[] = [];
  for (
    let at = HEADER.end;
    commands.length < file.readUInt32LE(HEADER.commandCount);
    at += commands.at(-1)!.length
  ) {
    commands.push(file.subarray(at, at + file.readUInt32LE(at + COMMAND.size)));
  }
  return commands;
}

/** A signature is valid if it has the SHA-256 hash of every page before it. Certificates are not checked. */
export function signatureState(file: Buffer): "valid" | "invalid" | "missing" {
  const command = loadCommands(file).find((one) => one.readUInt32LE() === LC_CODE_SIGNATURE);
  if (command === undefined) return "missing";
  const code = file.subarray(0, command.readUInt32LE(COMMAND.dataOffset));
  const signature = file.subarray(code.length);
  const directory = signature.subarray(signature.readUInt32BE(SIGNATURE.firstBlobOffset));
  if (directory.readUInt32BE() !== CODE_DIRECTORY_MAGIC) return "invalid";
  if (directory.readUInt32BE(DIRECTORY.codeLimit) !== code.length) return "invalid";
  const pageBytes = 2 ** directory.readUInt8(DIRECTORY.pageSizeLog2);
  let hashes = directory.subarray(directory.readUInt32BE(DIRECTORY.hashOffset));
  for (let at = 0; at < code.length; at += pageBytes) {
    const hash = createHash("sha256").update(code.subarray(at, at + pageBytes)).digest();
    if (!hash.equals(hashes.subarray(0, hash.length))) return "invalid";
    hashes = hashes.subarray(hash.length);
  }
  return "valid";
}

/** Removes a signature that does not match the file, as `codesign --remove-signature` does. */
export function withoutInvalidSignature(original: Buffer): Buffer {
  if (signatureState(original) !== "invalid") return original;
  const file = Buffer.from(original);
  const commands = loadCommands(file);
  const signature = commands.pop()!;
  assert.equal(
    signature.readUInt32LE(),
    LC_CODE_SIGNATURE,
    "expected the signature as the last load command",
  );
  const end = signature.readUInt32LE(COMMAND.dataOffset);
  const segment = commands.findLast((one) => one.readUInt32LE() === LC_SEGMENT_64)!;
  assert(segment.includes("__LINKEDIT"), "expected __LINKEDIT as the last segment");
  segment.writeBigUInt64LE(BigInt(end) - segment.readBigUInt64LE(COMMAND.fileOffset), COMMAND.fileSize);
  file.writeUInt32LE(commands.length, HEADER.commandCount);
  file.writeUInt32LE(file.readUInt32LE(HEADER.commandBytes) - signature.length, HEADER.commandBytes);
  signature.fill(0);
  return file.subarray(0, end);
}
