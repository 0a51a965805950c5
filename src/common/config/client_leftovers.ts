/** Decides whether a client may ignore a setting that it does not use, such as one for a producer in a shared file. */

import { nearest } from "../core/input/suggest.ts";
import { brokerTable, definitionIn } from "./table.ts";
import { unsupportedCode, type UnsupportedInput } from "./unsupported_inputs.ts";

/** Matches a name from its first part about security. Any other start is a prefix, such as `consumer.`. */
const SECURITY_NAME = /(?:^|\.)((?:security|ssl|tls|sasl)\..+)$/;
/** Settings of librdkafka that protect nothing if Sluice does not read them. */
const HARMLESS = /^sasl\.(username|password|kerberos\..+)$/;

/** Returns a setting as an unsupported input if it is about security. `known` are the names that the client uses. */
export function unsupportedLeftover(
  name: string,
  { settings, known }: { readonly settings: ReadonlyMap<string, string>; readonly known: readonly string[] },
): UnsupportedInput[] {
  const text = settings.get(name)!;
  const dotted = name.toLowerCase().replace(/[_-]/g, ".");
  const plain = SECURITY_NAME.exec(dotted)?.[1];
  if (plain === undefined || name === "enable.ssl.certificate.verification" || HARMLESS.test(name)) return [];
  const isOwn = name === plain || name === `schema.registry.${plain}`;
  const definition = definitionIn(brokerTable, plain);
  if (isOwn && definition !== undefined) return unsupportedCode(name, text, definition);
  if (isOwn && plain.startsWith("ssl.crl.")) {
    return [{
      name,
      reason: "Sluice does not check whether certificates are revoked; trust only a CA that has revoked none",
    }];
  }
  const meant = nearest(plain, known, 3);
  if (meant === null) {
    return isOwn
      ? [{ name, reason: "unsupported security config; use Kafka's name for it, or remove it" }]
      : [];
  }
  // The file of a Connect worker repeats its settings for its producers and consumers.
  const isRepeated = settings.has(meant) &&
    (meant !== "security.protocol" || settings.get(meant)!.toUpperCase() === text.trim().toUpperCase());
  return isRepeated && !isOwn ? [] : [{ name, reason: `unknown client config; did you mean ${meant}?` }];
}
