/**
 * Lines of JSON on a pipe.
 * @module
 */

/** Yields the value of each whole line until the pipe is closed. Raises `SyntaxError`. */
export async function* readJsonLines(pipe: ReadableStream<Uint8Array>): AsyncGenerator<unknown> {
  const decoder = new TextDecoder();
  let unfinished = "";
  for await (const chunk of pipe) {
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop()!;
    for (const line of lines) yield JSON.parse(line);
  }
}
