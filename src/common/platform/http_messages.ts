/**
 * The requests and responses of HTTP handlers. The classes of the Fetch standard fit these types. For small messages,
 * the classes here take their place, because a `Request`, a `Response` and their `Headers` cost more CPU time than most
 * handlers.
 */

type Bytes = Uint8Array<ArrayBuffer>;

type HeaderName = Lowercase<string>;

export interface HttpHeaders extends Iterable<[name: string, value: string]> {
  get(name: HeaderName): string | null;
  has(name: HeaderName): boolean;
}

export interface HttpRequest extends Pick<Request, "method" | "url" | "body" | "arrayBuffer" | "text"> {
  readonly headers: HttpHeaders;
}

export type HttpResponse = Response | TextResponse;

/** Header fields by their names in lower case. The caller must supply valid names and values. */
export class HeaderMap implements HttpHeaders {
  readonly #values = new Map<string, string>();

  get(name: HeaderName): string | null {
    return this.#values.get(name) ?? null;
  }

  has(name: HeaderName): boolean {
    return this.#values.has(name);
  }

  set(name: HeaderName, value: string): void {
    this.#values.set(name, value);
  }

  /** Joins the values of a repeated field (RFC 9110 section 5.3, and RFC 6265 section 5.4 for cookies). */
  append(name: string, value: string): void {
    const key = name.toLowerCase();
    const before = this.#values.get(key);
    this.#values.set(
      key,
      before === undefined ? value : `${before}${key === "cookie" ? "; " : ", "}${value}`,
    );
  }

  [Symbol.iterator](): Iterator<[name: string, value: string]> {
    return this.#values.entries();
  }
}

/** A request whose whole body has arrived with its head. */
export class ReceivedRequest implements HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: HttpHeaders;
  /** Null if the request has no body. */
  readonly content: Bytes | null;
  #body: HttpRequest["body"] = null;

  constructor(
    url: string,
    { method, headers }: Pick<HttpRequest, "method" | "headers">,
    content: Bytes | null,
  ) {
    this.method = method;
    this.url = url;
    this.headers = headers;
    this.content = content;
  }

  get body(): HttpRequest["body"] {
    return this.#body ??= new Response(this.content).body;
  }

  arrayBuffer(): Promise<ArrayBuffer> {
    return new Response(this.content).arrayBuffer();
  }

  text(): Promise<string> {
    return new Response(this.content).text();
  }
}

/** The status, 200 by default, and the header fields of a response. Names are in lower case. */
export interface ResponseHead {
  readonly status?: number;
  readonly headers?: Readonly<Record<HeaderName, string>>;
}

/** A response whose whole body is one string. */
export class TextResponse {
  readonly status: number;
  readonly headers = new HeaderMap();
  readonly content: string;

  constructor(content: string, { status = 200, headers = {} }: ResponseHead) {
    this.status = status;
    for (const name in headers) this.headers.set(name as HeaderName, headers[name as HeaderName]!);
    this.content = content;
  }
}

/** Converts a response for code that reads its body. */
export function fetchResponseOf(response: HttpResponse): Response {
  if (!(response instanceof TextResponse)) return response;
  return new Response(response.content, { status: response.status, headers: [...response.headers] });
}

/** The response to a HEAD request. The body is cancelled, because an open stream would keep holding its resources. */
export async function withoutBody(response: HttpResponse): Promise<Response> {
  await fetchResponseOf(response).body?.cancel();
  return new Response(null, { status: response.status, headers: [...response.headers] });
}

/** The GET request whose response has the headers that a HEAD request asks for. */
export function asGetRequest({ url, headers }: HttpRequest): HttpRequest {
  return new ReceivedRequest(url, { method: "GET", headers }, null);
}
