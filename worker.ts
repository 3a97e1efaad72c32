/**
 * The worker threads of both programs. One kind runs the costly computations of checks: regular
 * expressions, matchers and the parsers of data files. The other compares folders.
 * @module
 */
import { COMPUTATIONS } from "./lib/checks/computations.ts";
import { runFolderJob } from "./lib/content/folders/jobs.ts";
import { FOLDER_WORKER, serveFolderJobs } from "./lib/deno/host/folder_thread.ts";
import { serveComputations } from "./lib/deno/host/worker_thread.ts";

if ((globalThis as { name?: string }).name === FOLDER_WORKER) serveFolderJobs(runFolderJob);
else serveComputations(COMPUTATIONS);
