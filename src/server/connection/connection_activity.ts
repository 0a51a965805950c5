/** The self-description and the traffic of one client connection, for the list of open connections. */
export class ConnectionActivity {
  /** When the connection was accepted, in monotonic milliseconds. */
  readonly openedMs: number;
  /** The client id in the last request. */
  clientId: string | null = null;
  /** The name and version that the client gave in ApiVersions (KIP-511). */
  software: string | null = null;
  lastApi: string | null = null;
  requests = 0;
  receivedBytes = 0;
  sentBytes = 0;

  constructor(openedMs: number) {
    this.openedMs = openedMs;
  }
}
