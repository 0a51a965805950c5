/** Where Amazon's S3 is. */

export const DEFAULT_REGION = "us-east-1";

/** The URL of S3 in a region; China has a domain of its own. */
export function amazonUrl(region: string): string {
  return `https://s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
}
