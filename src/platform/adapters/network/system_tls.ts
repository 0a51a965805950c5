/** TLS with the runtime's libraries, which are loaded on first use. */

import type { Tls } from "../../network/tls.ts";

export const systemTls: Tls = {
  async context(material) {
    const { SystemTlsContext } = await import("./tls_context.ts");
    return new SystemTlsContext(material);
  },
};
