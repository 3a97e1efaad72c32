/**
 * The start of a program that `main.ts` runs in its namespaces: `PROGRAM SEED MINUTES FOLDER [QUOTA]`.
 * @module
 */
import { Lab } from "./lab.ts";

/** Reads the arguments, and creates the lab. The process exits when its stdin ends. */
export async function enterLab(): Promise<{ lab: Lab; seed: string; minutes: number }> {
  const [seed, minutes, folder, quota] = Deno.args as [string, string, string, string?];
  if (Deno.networkInterfaces().length > 0) {
    throw new Error('this program changes the network of its namespace: run "deno task drill"');
  }
  // If `main.ts` was killed, nothing else removes the folder.
  void Deno.stdin.readable.pipeTo(new WritableStream())
    .then(() => Deno.removeSync(folder, { recursive: true })).finally(() => Deno.exit(2));
  const lab = await Lab.create(folder, quota === undefined ? undefined : Number(quota));
  lab.note(`seed ${seed}, ${await lab.version()}`);
  return { lab, seed, minutes: Number(minutes) };
}
