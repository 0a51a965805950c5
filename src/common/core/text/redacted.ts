/** Removes secrets from text that quotes what a user has typed, as when a key is given in the place of its path. */

const PRIVATE_KEY = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z0-9 ]*KEY-----|$)/g;
const URL_PASSWORD = /(:\/\/[^\s/:@"]*):(?!\d+[/,])[^\s"]*@/g;

/** Replaces PEM private keys, and the passwords in URLs. */
export function redacted(text: string): string {
  if (!text.includes("@") && !text.includes("-----BEGIN ")) return text;
  return text.replace(PRIVATE_KEY, "[hidden private key]").replace(URL_PASSWORD, "$1:[hidden]@");
}
