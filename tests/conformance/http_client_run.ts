/** Sends the requests in its argument one after the other, and prints their results. See http_client_test.ts. */

import process from "node:process";
import { messageOf } from "../../src/common/core/errors.ts";
import { httpClient } from "../../src/common/platform/adapters/http/http_client.ts";
import { systemTimers } from "../../src/common/platform/adapters/system_time.ts";
import { type FetchOptions, NotSentError } from "../../src/common/platform/http.ts";
import { SilenceTimer } from "../../src/common/platform/time/silence_timer.ts";

export interface Call extends Pick<FetchOptions, "credentials"> {
  readonly url: string;
  readonly via?: keyof typeof httpClient;
  readonly uploadBytes?: number;
  readonly timeoutMs?: number;
}

async function resultOf(
  { url, via = "fetch", credentials = null, uploadBytes, timeoutMs = 60_000 }: Call,
): Promise<string> {
  const timer = new SilenceTimer(systemTimers, timeoutMs);
  const upload = uploadBytes === undefined ? {} : { method: "PUT", body: new Uint8Array(uploadBytes) };
  const request = new Request(url, { ...upload, signal: timer.signal });
  const options = { credentials, onProgress: timer.onProgress };
  try {
    if (via !== "receive") return await (await httpClient[via](request, options)).text();
    const target = new Uint8Array(new SharedArrayBuffer(1024));
    const { byteLength } = await httpClient.receive(request, target, options);
    return new TextDecoder().decode(target.slice(0, byteLength));
  } catch (error) {
    return `${error instanceof NotSentError ? "not sent" : "failed"}: ${messageOf(error)}`;
  } finally {
    timer.cancel();
  }
}

for (const call of JSON.parse(process.argv[2]!)) {
  process.stdout.write(`${JSON.stringify(await resultOf(call))}\n`);
}
