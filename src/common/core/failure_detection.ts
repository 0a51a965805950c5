/**
 * The timings and limits of failure detection, each with its reason. They decide when a failover happens, but never
 * which records are committed. The README of the controller explains the design.
 */

/** Times are milliseconds. */
export const DETECTION = {
  // The node's own pauses.

  /** A healthy event loop runs a timer at most this late. Any further delay is a pause. */
  usualDelayMs: 10,
  /** The pause clock has a timer this often, so it misses at most this much of a pause. */
  pauseCheckMs: 250,
  /** A single node wakes less often, because only the session of its own broker could time out. */
  lonePauseCheckMs: 1_000,
  /** A pause of this length explains the timeouts that follow, so it is logged. */
  loggedPauseMs: 2_000,

  // Gossip. The first four allow a node to pause for 300 ms, even if datagrams are lost or late.

  /** How often a voter pings another voter, and one of the other nodes. */
  pingIntervalMs: 200,
  /** Observers ping only to exchange news, because their metadata fetches show that they are alive. */
  observerPingIntervalMs: 2_000,
  pingTimeoutMs: 80,
  /** How long a suspected node has to refute the suspicion. */
  suspicionMs: 400,
  /** A helper needs longer than `pingTimeoutMs`, because it must first send its own ping. */
  helperTimeoutMs: 120,
  /**
   * How many nodes ping a silent node on request, and the most witnesses that a death needs. One bad link is then no
   * failure, and the work does not grow with the cluster.
   */
  witnesses: 3,
  /** A node that has paused for this long lengthens its gossip timeouts, because it is probably short of CPU time. */
  slowingPauseMs: 20,
  /** The limit of that effect: the timeouts are at most five times as long. */
  maxSlowness: 8,
  /** While the event loop is blocked, another thread sends a sign of life this often, well within `suspicionMs`. */
  stallRoundMs: 150,
  /** This many signs of life cover a blocked event loop for about three seconds. A longer stall is a failure. */
  signsOfLife: 15,
  /** Gossip can be wrong, for example if a firewall blocks UDP to one node. Its verdict therefore expires. */
  deathValidMs: 10_000,
  /** After this long without a quorum nobody can fence a broker, so the verdict about it does not age. */
  quorumOutageMs: 2_000,
  /** A node that is cut off would otherwise ping all other nodes continuously. */
  maxPingedSuspects: 4,
  /** The most concurrent pings out of turn, and connection probes. A large cluster must not respond all at once. */
  maxProbes: 16,
  /** With this many pings in flight, a node ignores requests to ping for others. */
  maxPings: 64,

  // The quorum.

  /** The leader holds a metadata fetch at most this long, so the fetches of a healthy node are signs of life. */
  maxFetchWaitMs: 500,
  /** A node has contact with the quorum for this multiple of that wait. It protects data, so it counts real time. */
  contactFactor: 1.2,
  /** A fetch's wait and its round trip together take at most this multiple, so that the contact does not expire. */
  fetchCycleFactor: 1.1,
  /** A fetch waits at least this share of the longest wait, however slow the link or the leader is. */
  minWaitShare: 0.2,
  /** The pause between pre-votes while the leader is silent and gossip reports it as dead. */
  preVoteRetryMs: 100,
  /** A timeout closes the connection, and a hundred new connections would overload a leader that is already slow. */
  maxObserverTimeoutMs: 8_000,
  /**
   * A handshake may take this multiple of the request timeout. An overloaded controller accepts connections late, and
   * would otherwise spend its time on abandoned ones, so that the votes of an election never reach it.
   */
  handshakeFactor: 4,

  // The active controller.

  /**
   * A heartbeat or a metadata fetch is late after this multiple of its interval. The margin covers a round trip and a
   * short pause.
   */
  lateFactor: 1.5,
  /** An observer's fetch waits this share of a voter's, because a missing fetch is the first sign of its failure. */
  observerWaitShare: 0.7,
  /** The time for a response to reach a nearby broker, and for its next request to arrive. */
  roundTripMs: 25,
  /**
   * The timeout of a connection probe. Probes are also repeated for this long, because an exiting process closes its
   * sockets one by one.
   */
  probeMs: 1_000,
  /** This many brokers that are late but reachable are a sign of overload. */
  overloadBrokers: 2,
  /** The extra time of an unreachable broker during an overload, in which its machine may only be slow. */
  overloadGraceMs: 2_500,
  /** A fenced broker that returns within this time causes no warning. */
  returnMs: 10_000,

  // Connections between nodes.

  /**
   * A connection or a connection attempt may be silent for this share of `broker.session.timeout.ms`. Several short
   * attempts notice a recovered network sooner than one long attempt, whose retransmissions back off.
   */
  patienceShare: 1 / 3,
  /** How often a broker checks whether it is cut off. */
  cutOffCheckMs: 500,
  /** A cut-off broker sends its clients on at least this often, because new clients may have found it. */
  maxRedirectPauseMs: 30_000,
} as const;

/** How long a connection between nodes may be silent before it is replaced. Three seconds by default. */
export function patienceMsOf(config: { get(name: "broker.session.timeout.ms"): number }): number {
  return Math.ceil(config.get("broker.session.timeout.ms") * DETECTION.patienceShare);
}
