/**
 * The worker thread that compares folders. It is a separate script, since the libraries of `worker.ts` would
 * nearly double its memory use.
 * @module
 */
import { runFolderJob } from "../../operations/artifacts/folders/jobs.ts";
import { serveFolderJobs } from "../../base/deno/host/folder_thread.ts";

serveFolderJobs(runFolderJob);
