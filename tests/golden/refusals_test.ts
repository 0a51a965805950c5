// What Kafka 4.4.0 answers when a handler fails (scripts/golden), beside the answers of ours.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { ByteReader, ByteWriter } from "../../src/common/core/bytes/bytes.ts";
import { APIS } from "../../src/node/features.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { codecOf } from "../../src/common/protocol/codec.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { errorVisitorOf } from "../../src/common/protocol/response_errors.ts";
import type { Api } from "../../src/common/protocol/schema.ts";
import { dispatch } from "../../src/engine/server/dispatcher.ts";
import { type ConnectionInfo, handler, HandlerTable } from "../../src/engine/server/handlers.ts";
import { apis } from "../harness/all_apis.ts";
import { encodeRequest } from "../harness/wire.ts";

interface Refusal {
  readonly api: string;
  readonly version: number;
  /** Null where Kafka refuses the captured request before its handler. */
  readonly hex: string | null;
}

/** The state of share groups is kept between brokers, and no listener serves that. */
const UNSERVED = [83, 84, 85, 86, 87, 90];

function linesOf<Line>(path: string): Line[] {
  const text = Deno.readTextFileSync(new URL(path, import.meta.url));
  return text.trim().split("\n").map((line) => JSON.parse(line));
}

function codesIn(api: Api, version: number, response: Uint8Array): number[] {
  const codes: number[] = [];
  const body = codecOf(api.response, version).decode(new ByteReader(response));
  errorVisitorOf(api.response)(body, (code) => codes.push(code));
  return codes;
}

/** The answer to a request whose handler throws. */
function answerOf(api: Api, version: number, request: Uint8Array): Uint8Array {
  const broken = handler(api, () => {
    throw new Error("broken on purpose");
  }, { refusal: APIS.get(api).refusal });
  const frame = encodeRequest(api, version, codecOf(api.request, version).decode(new ByteReader(request)));
  const connection = { survives: () => true } as Partial<ConnectionInfo> as ConnectionInfo;
  const origin = { connection, receivedMs: 0, loop: denoPlatform() };
  const { result } = dispatch(new HandlerTable([broken]), new ByteReader(frame), origin);
  const response = new ByteWriter();
  codecOf(api.response, version).encode(response, result as never);
  return response.toBytes();
}

const captured = Map.groupBy(linesOf<Refusal>("refusals.jsonl"), ({ api }) => api);

for (const api of apis.filter(({ key }) => !UNSERVED.includes(key))) {
  Deno.test(`golden: the error response to a failed ${api.name} request sets UNKNOWN_SERVER_ERROR in at least as many fields as Kafka does`, () => {
    const requests = linesOf<{ version: number; variant: string; hex: string }>(
      `messages/${api.request.name}.jsonl`,
    ).filter(({ variant }) => variant === "filled");
    const refusals = captured.get(api.name) ?? [];
    assert(refusals.length > 0);
    for (const { version, hex } of refusals) {
      const request = requests.find((one) => one.version === version)!;
      const codes = codesIn(api, version, answerOf(api, version, Buffer.from(request.hex, "hex")));
      const wanted = hex === null ? 1 : codesIn(api, version, Buffer.from(hex, "hex")).length;
      assert(codes.length >= wanted, `v${version}: ${codes.length} error codes; wanted ${wanted}`);
      assert(codes.every((code) => code === ErrorCode.UNKNOWN_SERVER_ERROR), `v${version}: ${codes}`);
    }
  });
}
