/** The settings of a connection. Commands take them from flags, and the libraries from their options. */

import type { Address } from "../../common/platform/network/network.ts";

export interface AccessOptions {
  /** The path of a file with Kafka client configs. */
  readonly clientConfig?: string | undefined;
  /** Client configs that override the file. */
  readonly set: readonly (readonly [string, string])[];
  /** The path of the CA certificate to trust. */
  readonly ca?: string | undefined;
  /** The path of the client's certificate and key. */
  readonly cert?: string | undefined;
  readonly user?: string | undefined;
  readonly passwordFile?: string | undefined;
  /** The URL of the schema registry. Only a command that can use one has this field. */
  readonly registry?: string | undefined;
  /** Returns true for a config that the command handles itself. Such configs are not passed to the client. */
  readonly isOwnConfig?: (name: string) => boolean;
  /**
   * True for a context that the command opens although the user has not selected it. SLUICE_PASSWORD and
   * SLUICE_REGISTRY belong to the selected cluster, so they do not apply.
   */
  readonly isUnselected?: boolean;
}

export interface ConnectionOptions extends AccessOptions {
  /** The name of a saved context. */
  readonly context?: string | undefined;
  readonly bootstrap: readonly Address[] | undefined;
  /** The timeout for reaching a broker, in milliseconds. */
  readonly timeout: number | undefined;
}
