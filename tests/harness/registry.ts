/** Tests of the schema registry over HTTP, on one node. */

import assert from "node:assert/strict";
import { type NodeConfigs, startNode, type TestNode } from "./node.ts";
import { REST_CONFIGS } from "./rest.ts";

export const V1 = "application/vnd.schemaregistry.v1+json";

/** An Avro record with fields that are integers; one that ends with a question mark may be missing. */
export function record(...fields: readonly string[]): { readonly schema: string } {
  const typed = fields.map((name) =>
    name.endsWith("?") ? { name: name.slice(0, -1), type: "int", default: 0 } : { name, type: "int" }
  );
  return { schema: JSON.stringify({ type: "record", name: "Order", fields: typed }) };
}

export function registryTest(
  name: string,
  run: (node: TestNode) => Promise<void>,
  settings: NodeConfigs = {},
): void {
  Deno.test(`schema registry: ${name}`, async () => {
    await using node = await startNode({ ...REST_CONFIGS, ...settings });
    await run(node);
  });
}

/** Sends a request that must be refused with a code, and returns the message. */
export async function refuses(
  { rest }: TestNode,
  code: number,
  method: string,
  path: string,
  body?: unknown,
): Promise<string> {
  const answer = await rest.ask(method, path, body === undefined ? {} : { body });
  assert.equal(answer.body.error_code, code, `${method} ${path}: ${JSON.stringify(answer.body)}`);
  assert.equal(answer.status, Number(String(code).slice(0, 3)));
  assert.equal(answer.headers.get("content-type"), V1);
  return answer.body.message;
}
