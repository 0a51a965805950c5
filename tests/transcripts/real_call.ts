/** Sends single requests to a real broker, for transcripts that are compared with it. */

import { ByteReader, ByteWriter } from "../../src/common/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../src/common/protocol/codec.ts";
import { requestHeader, responseHeader } from "../../src/common/protocol/header.ts";
import type { Api } from "../../src/common/protocol/schema.ts";

// deno-lint-ignore no-explicit-any -- any message goes through here
export type Body = any;

/** Sends one request on a connection of its own. */
export async function call(
  port: number,
  api: Api,
  version: number,
  body: Body,
  clientId = "transcript",
): Promise<Body> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port });
  try {
    const writer = new ByteWriter();
    writer.writeInt32(0);
    const header = { requestApiKey: api.key, requestApiVersion: version, correlationId: 1, clientId };
    codecOf(requestHeader, isFlexible(api.request, version) ? 2 : 1).encode(writer, header);
    codecOf(api.request, version).encode(writer, body);
    writer.setInt32(0, writer.position - 4);
    await connection.write(writer.toBytes());
    const size = new DataView((await readExactly(connection, 4)).buffer).getInt32(0);
    const reader = new ByteReader(await readExactly(connection, size));
    codecOf(responseHeader, isFlexible(api.response, version) ? 1 : 0).decode(reader);
    return codecOf(api.response, version).decode(reader);
  } finally {
    connection.close();
  }
}

async function readExactly(connection: Deno.Conn, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length;) {
    const read = await connection.read(bytes.subarray(at));
    if (read === null) throw new Error("read response: the broker closed the connection");
    at += read;
  }
  return bytes;
}
