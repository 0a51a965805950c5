/** The environment of a deployed application. That of its node may hold any secret, under any name. */

/** The variables that the system, the runtimes and outgoing requests need. Windows ignores the case of their names. */
const NEEDED = new RegExp(
  `^(${
    [
      "PATH|HOME|USER|LOGNAME|TZ|LANG|LANGUAGE|LC_\\w+|TMPDIR|TE?MP|XDG_\\w+_(HOME|DIR)|(DY)?LD_LIBRARY_PATH|NO_COLOR",
      "SYSTEMROOT|SYSTEMDRIVE|WINDIR|COMSPEC|PATHEXT|USERPROFILE|(LOCAL)?APPDATA|WINE\\w*",
      "NODE_(ENV|OPTIONS|PATH|EXTRA_CA_CERTS)|DENO_(DIR|CERT|TLS_CA_STORE|NO_\\w+)|SSL_CERT_(FILE|DIR)",
      "(HTTPS?|ALL|NO)_PROXY|SLUICE_(STATE_DIR|REGISTRY|DEBUG)",
    ].join("|")
  })$`,
  "i",
);

/** `named` are the further variables that the operator passes on. */
export function applicationEnvironment(
  ofNode: Readonly<Record<string, string>>,
  named: readonly string[],
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(ofNode).filter(([name]) => NEEDED.test(name) || named.includes(name)),
  );
}
