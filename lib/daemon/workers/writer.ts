/**
 * The entry point of the writer process. In the executable it is a separate small script, since loading the
 * daemon's script would double the time of a small copy.
 * @module
 */
import { runOneOrder, serveOrders } from "../../base/deno/storage/writer_process.ts";
import { carryOut } from "../../checks/writer/writer.ts";
import { answerJob, type ComparingOrder } from "../../operations/artifacts/folders/writer_jobs.ts";
import { makeFolderReader } from "../../base/deno/storage/folder_reader.ts";
import { runSmallFileReader } from "../../base/deno/storage/small_files.ts";
import {
  type HelperMode,
  READ_FILES,
  SERVE_WRITES,
  WRITE_FILES,
} from "../../base/called_program.ts";

/** Runs the writer, or the reader of `gcheck fetch`, and exits with its status. */
export function runHelperMode(mode: HelperMode): Promise<never> {
  switch (mode) {
    case SERVE_WRITES:
      return serveOrders((order: ComparingOrder, system) =>
        order.job ? answerJob(order, system, makeFolderReader()) : carryOut(order, system)
      );
    case WRITE_FILES:
      return runOneOrder(carryOut);
    case READ_FILES:
      return runSmallFileReader();
  }
}
