/**
 * The flags that every `deno compile` of the programs needs, also in the documents.
 * @module
 */

/**
 * The code cache would be a file in the temporary folder, which any user of the machine can write. A prompt
 * would offer permissions beyond the program's set.
 */
export const COMPILE_SAFETY_FLAGS: readonly string[] = ["--no-prompt", "--no-code-cache"];
