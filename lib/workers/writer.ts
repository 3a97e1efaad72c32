/**
 * The entry point of the writer process. In the executable it is a separate small script, since loading the
 * daemon's script would double the time of a small copy.
 * @module
 */
import { runOneOrder, serveOrders } from "../deno/storage/writer_process.ts";
import type { WriterOrder } from "../writer/operations.ts";
import { carryOut } from "../writer/writer.ts";
import { answerJob, type ComparingOrder } from "../content/folders/writer_jobs.ts";
import { makeFolderReader } from "../deno/storage/folder_reader.ts";

/** The helper of `gcheck fetch` shares this script, for the same reason. */
export { runSmallFileReader } from "../deno/storage/small_files.ts";

/** Carries out the orders of a daemon until it closes the pipe. */
export function serveWriter(): Promise<never> {
  return serveOrders((order: ComparingOrder, system) =>
    order.job ? answerJob(order, system, makeFolderReader()) : carryOut(order, system)
  );
}

/** Carries out the one order in stdin, for a detached repair or an older daemon, and exits with its status. */
export function runWriter(readOrder: (input: string) => WriterOrder = JSON.parse): Promise<never> {
  return runOneOrder(readOrder, carryOut);
}
