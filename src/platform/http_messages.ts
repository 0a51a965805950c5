/** Requests and responses whose small bodies are at hand. A stream or a promise would cost more than most handlers. */

/** A request whose whole body has arrived with its head. */
export class ReceivedRequest extends Request {
  readonly content: Uint8Array;

  constructor(url: string, init: RequestInit & { readonly body: Uint8Array<ArrayBuffer> }) {
    super(url, init);
    this.content = init.body;
  }
}

export class TextResponse extends Response {
  readonly content: string;

  constructor(content: string, init: ResponseInit) {
    super(content, init);
    this.content = content;
  }
}
