/**
 * Control-C as an error. Every wait for the daemon raises it, and `dispatchCommand` maps it to the exit
 * code.
 * @module
 */

/** The user has pressed Control-C. */
export class Interrupted extends Error {
  /** A message is printed to stderr: what is left running, and how to continue. */
  constructor(message = "") {
    super(message);
  }
}

/** Waits for `work`, and gives a Control-C during it this message. */
export async function ifInterrupted<T>(work: Promise<T>, message: string): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof Interrupted ? new Interrupted(message) : error;
  }
}
