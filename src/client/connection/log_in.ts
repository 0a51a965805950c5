/** Logs a client in over a new connection: SaslHandshake, then SaslAuthenticate until the login is complete. */

import { messageOf } from "../../common/core/errors.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { saslHandshake } from "../../common/protocol/messages/17_sasl_handshake.ts";
import { saslAuthenticate } from "../../common/protocol/messages/36_sasl_authenticate.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { ClientLogin, RefusedMechanism } from "../../common/security/sasl/client_login.ts";
import { BrokerError, mustSucceed } from "../errors.ts";

/** Sends a login request immediately, bypassing the requests that wait for the login to finish. */
export type SendFirst = <A extends Api>(
  api: A,
  request: Encodable<A["request"]>,
) => Promise<Decoded<A["response"]>>;

/**
 * Performs the SASL login. Resolves with the session lifetime in milliseconds, where 0 means unlimited. Rejects with
 * {@link BrokerError}, or with {@link NetworkError} if a retry may help.
 */
export async function logIn(login: ClientLogin, send: SendFirst, server?: Address): Promise<number> {
  // Another connection may switch the login to another mechanism, so both are read before the first wait.
  const { mechanism } = login;
  const exchange = await attempt(() => login.begin(server));
  const { errorCode, mechanisms } = await send(saslHandshake, { mechanism });
  if (errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM) {
    const errorMessage = `the server supports ${mechanisms.join(", ")}`;
    throw new MechanismError({ mechanism, offered: mechanisms }, { errorCode, errorMessage });
  }
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(ACTION, errorCode, reasonOf(errorCode));
  let serverToken: Uint8Array | null = null;
  let sessionMs = 0;
  for (;;) {
    const token = await attempt(() => exchange.step(serverToken));
    if (token === null) return sessionMs;
    const response = await send(saslAuthenticate, { authBytes: token });
    if (response.errorCode === ErrorCode.SASL_AUTHENTICATION_FAILED) {
      throw new MechanismError({ mechanism, offered: mechanisms, isOffered: true }, response);
    }
    mustSucceed(ACTION, response);
    serverToken = response.authBytes;
    sessionMs = response.sessionLifetimeMs;
  }
}

const ACTION = "cannot log in";

/** The server does not support the mechanism of a login, or has rejected the credentials for it. */
class MechanismError extends BrokerError {
  readonly refused: RefusedMechanism;

  constructor(
    refused: RefusedMechanism,
    response: { readonly errorCode: number; readonly errorMessage: string | null },
  ) {
    super(ACTION, response.errorCode, response.errorMessage);
    this.refused = refused;
  }
}

/**
 * If `error` says that the server has refused the SASL mechanism or its credentials, lets `login` choose another
 * mechanism. Returns true if it has. Throws {@link BrokerError} if `login` refuses the offered mechanisms.
 */
export async function trySwitchMechanism(
  login: ClientLogin,
  error: unknown,
  address: Address,
): Promise<boolean> {
  return error instanceof MechanismError &&
    await attempt(() => login.choose?.(error.refused, address) ?? false);
}

/** Runs `connect`, and once more if the server has rejected a password that has since been renewed. */
export function withRenewedPassword<T>(
  login: ClientLogin | null | undefined,
  connect: () => Promise<T>,
): Promise<T> {
  const currentPassword = login?.who?.currentPassword;
  if (currentPassword === undefined) return connect();
  return currentPassword().then((used) =>
    connect().catch(async (error) => {
      const isRejected = error instanceof MechanismError && error.refused.isOffered === true;
      if (!isRejected || await currentPassword(used) === used) throw error;
      return await connect();
    })
  );
}

/** Renews the password before a re-authentication, whose failure would end the requests of the connection. */
export async function renewPassword({ who }: ClientLogin): Promise<void> {
  await who?.currentPassword?.(await who.currentPassword());
}

function reasonOf(errorCode: number): string | null {
  return errorCode === ErrorCode.ILLEGAL_SASL_STATE ? "this listener does not use SASL authentication" : null;
}

async function attempt<T>(task: () => T | Promise<T>): Promise<T> {
  try {
    return await task();
  } catch (error) {
    if (error instanceof NetworkError) throw error;
    throw new BrokerError(ACTION, ErrorCode.SASL_AUTHENTICATION_FAILED, messageOf(error));
  }
}
