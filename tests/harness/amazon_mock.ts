/** A mock of the services that hand out Amazon's credentials, on this machine. */

export interface Asked {
  /** Method and path. */
  readonly what: string;
  readonly headers: Headers;
  readonly body: string;
}

/** A service on 127.0.0.1; `answer` makes its answers. */
export function mockService(answer: (asked: Asked) => Response | Promise<Response>) {
  const asked: Asked[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { pathname, search } = new URL(request.url);
    const one = {
      what: `${request.method} ${pathname}${search}`,
      headers: request.headers,
      body: await request.text(),
    };
    asked.push(one);
    return await answer(one);
  });
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    asked,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}
