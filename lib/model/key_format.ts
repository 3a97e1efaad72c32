/**
 * The form of cluster keys and of their fingerprints. What computes with keys is in
 * `encryption_key.ts`: it loads cryptography, which takes longer than most of what `gcheck` does.
 * @module
 */

/** Key sizes in bytes: AES-128, AES-192 and AES-256. */
export const KEY_SIZES: readonly number[] = [16, 24, 32];

/** Whether a text is a fingerprint: 16 lower-case hex digits. */
export function isFingerprint(text: string): boolean {
  return /^[0-9a-f]{16}$/.test(text);
}
