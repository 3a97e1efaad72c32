import { assertEquals, assertMatch } from "@std/assert";
import { MemoryFolders } from "../../tests/support/fakes/memory_folders.ts";
import { SourceListing } from "../operations/artifacts/source_listing.ts";
import { listFolderWarnings } from "./folder_warnings.ts";

function review(text, mode, fileMode) {
  const folders = new MemoryFolders();
  folders.put("/app/job", { type: "file", mode, bytes: new TextEncoder().encode(text) });
  const listing = new SourceListing(folders, "/app", { maxBytes: 1_000, remedy: "", fileMode });
  return listFolderWarnings(listing, "/srv/app", "fields").map(({ message }) => message);
}

Deno.test("a script of a folder gets a warning for CR LF if it arrives as an executable", () => {
  const script = "#!/bin/sh\r\ntrue\r\n";
  assertMatch(review(script, 0o755).join(), /^\/app\/job has .*CR LF/);
  assertEquals(review(script, 0o644, "0755").length, 1);
  assertEquals(review(script, 0o755, "0644"), []);
  assertEquals(review(script, 0o644), []);
  assertEquals(review("#!/bin/sh\ntrue\r\n", 0o755), []);
  assertEquals(review("", 0o755), []);
});
