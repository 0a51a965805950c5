/** A read-only schema registry with the quirks of other vendors' registries. */

import type { SchemaVersion } from "../../src/tools/admin/schemas/registry_api.ts";

export const QUIRKS = ["short pages", "no listing", "no contexts", "rate limit", "nulls"] as const;

const PAGE_LENGTH = 2;
const REJECTS_EVERY = 15;

const missing = () => Response.json({ message: "Not found", error_code: 40401 }, { status: 404 });

export class RegistryMock implements AsyncDisposable {
  versions: SchemaVersion[] = [];
  readonly requests: { readonly path: string; readonly authorization: string | null }[] = [];
  readonly #quirks: ReadonlySet<typeof QUIRKS[number]>;
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => this.#respond(request),
  );

  constructor(...quirks: typeof QUIRKS[number][]) {
    this.#quirks = new Set(quirks);
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }

  #respond(request: Request): Response {
    const { pathname: path, searchParams: query } = new URL(request.url);
    this.requests.push({ path, authorization: request.headers.get("authorization") });
    if (this.#quirks.has("rate limit") && this.requests.length % REJECTS_EVERY === 0) {
      return new Response("slow down", { status: 429 });
    }
    const body = this.#bodyOf(path, query);
    return body === undefined ? missing() : Response.json(body);
  }

  #bodyOf(path: string, query: URLSearchParams): unknown {
    const given = query.get("subjectPrefix") ?? "";
    const prefix = this.#quirks.has("no contexts") ? given : given.replace(":*:", "");
    const rows = this.versions
      .filter(({ subject, deleted }) =>
        subject.startsWith(prefix) && (!deleted || query.get("deleted") === "true")
      )
      .map(({ deleted: _, ...row }) => ({
        ...this.#quirks.has("nulls") && { references: null, schemaType: null, metadata: null },
        ...row,
      }));
    const pageOf = (all: unknown[]) =>
      this.#quirks.has("short pages") ? all.slice(Number(query.get("offset"))).slice(0, PAGE_LENGTH) : all;
    const [, route, name, id, version] = path.split("/").map(decodeURIComponent);
    if (path === "/config") return { compatibilityLevel: "NONE" };
    if (path === "/subjects") return pageOf([...new Set(rows.map(({ subject }) => subject))]);
    if (path === "/schemas") return this.#quirks.has("no listing") ? undefined : pageOf(rows);
    if (route === "schemas") return rows.find((row) => row.id === Number(id));
    const ofSubject = rows.filter(({ subject }) => subject === name);
    if (route !== "subjects" || ofSubject.length === 0) return undefined;
    return version === undefined
      ? ofSubject.map((row) => row.version)
      : ofSubject.find((row) => row.version === Number(version));
  }
}
