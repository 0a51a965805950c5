/** A reverse proxy for HTTP that fails on request, as one does while the server behind it restarts. */

export class FaultyProxy implements AsyncDisposable {
  /** Whether it responds with status 502. */
  isDown = false;
  /** If set, the next stream of records is cut after this many of them. */
  cutAfter: number | null = null;
  /** Whether it forwards the next POST twice, as a browser sends it if the first response is lost. */
  repeatsPost = false;
  /** The number of streams of records that it has opened. */
  streams = 0;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  readonly #closing = new AbortController();

  /** `target` returns the address of the server, which changes at a restart. */
  constructor(target: () => string) {
    const options = { hostname: "127.0.0.1", port: 0, signal: this.#closing.signal, onListen() {} };
    this.#server = Deno.serve(options, (request) => this.#forward(target(), request));
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  async #forward(target: string, request: Request): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const forwarded = {
      method: request.method,
      headers: [...request.headers].filter(([name]) =>
        /^(accept|content-type|last-event-id|sluice-.*)$/.test(name)
      ),
      body: request.method === "GET" ? null : await request.arrayBuffer(),
      signal: this.#closing.signal,
    };
    const send = () => fetch(target + pathname + search, forwarded).catch(() => null);
    if (this.repeatsPost && request.method === "POST") {
      this.repeatsPost = false;
      await (await send())?.bytes();
    }
    const response = this.isDown ? null : await send();
    if (response === null) return new Response("<h1>Bad Gateway</h1>", { status: 502 });
    const init = {
      status: response.status,
      headers: { "content-type": response.headers.get("content-type") ?? "" },
    };
    if (!init.headers["content-type"].includes("event-stream")) {
      return new Response(await response.bytes(), init);
    }
    if (pathname.endsWith("/stream")) this.streams++;
    const events = this.#events(response);
    const body = new ReadableStream<string>({
      pull: (sink) => events.next().then(({ done, value }) => done ? sink.close() : sink.enqueue(value)),
    });
    return new Response(body.pipeThrough(new TextEncoderStream()), init);
  }

  async *#events({ body }: Response): AsyncGenerator<string> {
    try {
      for await (const text of body!.pipeThrough(new TextDecoderStream())) {
        for (const piece of text.split(/(?=event: record)/)) {
          if (piece.startsWith("event: record") && this.cutAfter !== null && this.cutAfter-- === 0) {
            this.cutAfter = null;
            return yield piece.slice(0, 20);
          }
          yield piece;
        }
      }
    } catch {
      // A failure of the server ends the stream for the client too.
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#server.finished;
  }
}
