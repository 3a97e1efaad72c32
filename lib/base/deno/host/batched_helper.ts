/**
 * Answers the requests of many checks with one helper process, since starting a process takes longer
 * than most answers. The helper prints one frame for each request:
 *
 *     OUTPUT MARK "=" EXIT_CODE NUL
 *
 * The mark is random and is in no command line, so no output can imitate it.
 * @module
 */
import { HostError } from "../../errors.ts";
import { decodeLatin1 } from "../../latin1.ts";
import { Batcher } from "./batcher.ts";
import { type HelperOptions, runHelper } from "./helper.ts";

/** Shell command that ends a frame with the exit code of the last command. */
export const END_FRAME = `printf '%s=%s\\0' "$GOSSIPCHECK_MARK" $?`;

/**
 * Shell command that prints files, each as a frame with status 0, in one process: `FRAME_END_FILE` must
 * follow each of them. A file that cannot be read gives an empty frame. Needs `env`, `cat` and procfs.
 */
export const CAT_FRAMES = 'env -i "$GOSSIPCHECK_MARK=0" "$(command -v cat)" --';
/** The environment of that `cat`, which is exactly the end of a frame. */
export const FRAME_END_FILE = "/proc/self/environ";

/** Matches any mark, since compiling an expression for each helper would cost more than the search. */
const FRAME_END = /(GOSSIPCHECK_[\da-f]{32})=(\d+)\0/g;
const DECODER = new TextDecoder();

/** The answer to one request. */
export class Frame {
  /** What the script printed. */
  readonly output: Uint8Array;
  /** Exit code. */
  readonly code: number;
  #text: string | undefined;

  constructor(output: Uint8Array, code: number) {
    this.output = output;
    this.code = code;
  }

  /** The output as UTF-8, decoded once for all checks that share the frame. */
  get text(): string {
    this.#text ??= DECODER.decode(this.output);
    return this.#text;
  }
}

/** A script that prints a frame for each request. */
export interface BatchScript
  extends Pick<HelperOptions, "variables" | "programs" | "outputLimitBytes" | "timeoutMs"> {
  readonly text: string;
  /** Maximum number of requests for one process. */
  readonly requestsMax: number;
  /** The arguments that the script gets for a request. Default: the request itself. */
  readonly argumentsOf?: (request: string) => readonly string[];
  /** As in `BatcherOptions`. */
  readonly gather?: (() => Promise<void>) | undefined;
}

/** Runs one script for the requests that wait; equal requests share their frame. */
export class BatchedHelper extends Batcher<string, Frame> {
  constructor(
    { text, requestsMax, gather, argumentsOf = (request) => [request], ...options }: BatchScript,
  ) {
    const answer = async (requests: readonly string[]) => {
      const { frames } = await runFramed(text, { ...options, args: requests.flatMap(argumentsOf) });
      if (frames.length === requests.length) return frames;
      throw new HostError(
        `a helper script returned ${frames.length} of ${requests.length} results`,
      );
    };
    super({ answer, most: requestsMax, gather });
  }
}

/** Runs a helper script that prints frames. Rejects with `HostError`, also if the script fails. */
export async function runFramed(
  script: string,
  options: HelperOptions,
): Promise<{ readonly pid: number; readonly frames: readonly Frame[] }> {
  const mark = `GOSSIPCHECK_${crypto.randomUUID().replaceAll("-", "")}`;
  const variables = { ...options.variables, GOSSIPCHECK_MARK: mark };
  const { pid, code, stdout } = await runHelper(script, { ...options, variables });
  if (code !== 0) throw new HostError(`a helper script exited with code ${code}`);
  // One character for each byte, so that offsets agree.
  const text = decodeLatin1(stdout);
  const frames: Frame[] = [];
  let start = 0;
  for (const { 0: end, 1: found, 2: status, index } of text.matchAll(FRAME_END)) {
    if (found !== mark) continue;
    frames.push(new Frame(stdout.subarray(start, index), Number(status)));
    start = index + end.length;
  }
  return { pid, frames };
}
