// The lower bound for a record over HTTP: Bun's own server parses the body, appends its value to a file and responds.

import { openSync, writeSync } from "node:fs";
import process from "node:process";

const file = openSync(process.argv[2], "a");
let records = 0;

async function append(request) {
  const { value } = await request.json();
  writeSync(file, value);
  return Response.json({ topic: "events", partition: 0, offset: records++, timestamp: Date.now() });
}

process.stdout.write(globalThis.Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: append }).url.origin);
