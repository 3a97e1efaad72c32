/**
 * The worker thread that examines the paths of a large run. It is a separate script, so that it starts quickly.
 * @module
 */
import { answerQuestion, type PathQuestion } from "../../base/deno/host/path_answers.ts";

const PORT = globalThis as unknown as MessagePort;
PORT.onmessage = ({ data }: MessageEvent<PathQuestion[]>) =>
  PORT.postMessage(data.map(answerQuestion));
