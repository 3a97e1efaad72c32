/**
 * The worker thread of both programs. It runs the costly computations of checks: regular expressions,
 * matchers and the parsers of data files.
 * @module
 */
import { COMPUTATIONS } from "../../checks/computations.ts";
import { serveComputations } from "../../base/deno/host/worker_thread.ts";

serveComputations(COMPUTATIONS);
