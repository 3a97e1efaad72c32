/**
 * The format of cluster keys and their fingerprints. Computations with keys are in `encryption_key.ts`,
 * because loading the cryptography takes longer than most `gcheck` commands.
 * @module
 */

/** Key sizes in bytes: AES-128, AES-192 and AES-256. */
export const KEY_SIZES: readonly number[] = [16, 24, 32];

/** Whether a string is a fingerprint: 16 lower-case hex digits. */
export function isFingerprint(text: string): boolean {
  return /^[0-9a-f]{16}$/.test(text);
}
