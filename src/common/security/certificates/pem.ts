/** Parses and writes PEM: labelled base64 content between a BEGIN line and an END line. */

import { anyText } from "../../core/text/text_file.ts";

/** One PEM block. `text` includes the BEGIN and END lines. */
export interface PemBlock {
  readonly label: string;
  readonly text: string;
}

/**
 * Finds the PEM blocks in a text and ignores the text around them. In a config, the lines of a block may be joined into
 * one line or begin with spaces.
 */
export function pemBlocks(text: string): PemBlock[] {
  const blocks = text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs);
  return [...blocks].map(([whole, label = "", body = ""]) => {
    // Old encrypted keys begin with headers, whose line breaks must be kept.
    const hasHeaders = body.includes(":");
    return { label, text: hasHeaders ? `${whole}\n` : blockOf(label, body.replace(/\s+/g, "")) };
  });
}

export function isPem(bytes: Uint8Array): boolean {
  // Searches the whole text, because a PEM file may begin with comments.
  return anyText(bytes).includes("-----BEGIN ");
}

/** Encodes binary content as a PEM block. */
export function pemOf(label: string, content: Uint8Array): string {
  return blockOf(label, content.toBase64());
}

/** Decodes the first block of a PEM text. */
export function derOf(text: string): Uint8Array {
  const base64 = pemBlocks(text)[0]!.text.replace(/-----[^-]+-----|\s/g, "");
  return Uint8Array.fromBase64(base64);
}

function blockOf(label: string, base64: string): string {
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
}
