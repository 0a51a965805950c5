/**
 * Login sessions for browsers. The session cookie contains only a random number, and scripts cannot read the cookie. It
 * is a SameSite cookie, so pages of other sites cannot use the session. Sessions exist only in the memory of this
 * process. A session ends at logout, 12 hours after the login, or when the user is deleted or gets a new password.
 */

import { FairMap } from "../../../common/core/collections/fair_map.ts";
import type { Clock, Random } from "../../../common/platform/platform.ts";
import type { HttpRequest } from "../../../common/platform/http_messages.ts";
import type { Principal } from "../../../common/security/principal.ts";

const SESSION_MS = 12 * 3_600_000;
/** The limit on sessions; a new session evicts the oldest of the user who has the most. */
const MAX_SESSIONS = 10_000;

/** A user who has logged in with the correct password. */
export interface LoggedIn {
  readonly principal: Principal;
  /**
   * The digest of the user's password ({@link DigestOf}). It is read before the password is checked. So if the password
   * changes during the login, this digest is already outdated and the session is invalid.
   */
  readonly digest: string | null;
}

/**
 * Returns a digest that changes when the user's password changes, or null for an unknown user.
 *
 * During a login, `password` is the password that the user entered; otherwise it is undefined. `sluice dashboard`
 * computes the digest from this password, because it cannot read the stored credentials.
 */
export type DigestOf = (name: string, password?: string) => string | null;

interface Session extends LoggedIn {
  /** Tells sessions apart for the scripts of a page. Unlike the cookie, it is no secret. */
  readonly label: string;
  readonly endsMs: number;
  readonly loggedOut: AbortController;
}

/** A session as one of its requests sees it. */
export interface OpenSession extends Pick<Session, "principal" | "label"> {
  readonly loggedOut: AbortSignal;
  isValid(): boolean;
}

export class Sessions {
  readonly #sessions = new FairMap<string, Session>(MAX_SESSIONS);
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #random: Random;
  readonly #digestOf: DigestOf;
  readonly #cookie: string;

  constructor(
    clock: Pick<Clock, "monotonicMs">,
    random: Random,
    digestOf: DigestOf,
    cookieName: string,
  ) {
    this.#cookie = cookieName;
    this.#clock = clock;
    this.#random = random;
    this.#digestOf = digestOf;
  }

  /** Begins a session and returns the header that sets its cookie. */
  begin(request: HttpRequest, user: LoggedIn, isSecure: boolean): string {
    const id = this.#random.bytes(33).toBase64({ alphabet: "base64url" });
    const session = {
      ...user,
      label: this.#random.bytes(12).toHex(),
      endsMs: this.#clock.monotonicMs() + SESSION_MS,
      loggedOut: new AbortController(),
    };
    this.#sessions.set(id, session, user.principal.name);
    return cookie(`${this.#cookieOf(request)}=${id}`, SESSION_MS / 1000, isSecure);
  }

  /** The session of a request's cookie; null when the request has no valid cookie. */
  find(request: HttpRequest): OpenSession | null {
    const id = this.#idIn(request);
    const session = id === null ? undefined : this.#sessions.get(id);
    if (session === undefined) return null;
    const isValid = () => this.#sessions.get(id!) === session && this.#isValid(session);
    if (isValid()) return { ...session, loggedOut: session.loggedOut.signal, isValid };
    this.#sessions.delete(id!);
    return null;
  }

  #isValid({ principal, digest, endsMs }: Session): boolean {
    return endsMs > this.#clock.monotonicMs() && digest !== null && digest === this.#digestOf(principal.name);
  }

  /** Ends the session of a request and returns the header that removes its cookie. */
  end(request: HttpRequest, isSecure: boolean): string {
    const id = this.#idIn(request);
    if (id !== null) {
      this.#sessions.get(id)?.loggedOut.abort();
      this.#sessions.delete(id);
    }
    return cookie(`${this.#cookieOf(request)}=`, 0, isSecure);
  }

  /** A browser sends a host's cookies to all its ports, so the name contains the port that the browser uses. */
  #cookieOf({ headers }: HttpRequest): string {
    const port = /:(\d+)$/.exec(headers.get("host") ?? "")?.[1];
    return port === undefined ? this.#cookie : `${this.#cookie}_${port}`;
  }

  #idIn(request: HttpRequest): string | null {
    for (const part of request.headers.get("cookie")?.split(";") ?? []) {
      const [name, value] = part.trim().split("=", 2);
      if (name === this.#cookieOf(request) && value) return value;
    }
    return null;
  }
}

function cookie(nameAndValue: string, maxAgeSeconds: number, isSecure: boolean): string {
  const secure = isSecure ? "; Secure" : "";
  return `${nameAndValue}; Path=/; Max-Age=${maxAgeSeconds}; HttpOnly; SameSite=Strict${secure}`;
}
