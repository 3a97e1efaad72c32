import { assertEquals } from "@std/assert";
import { chooseClientScript } from "./client_script.ts";

Deno.test("the small client runs only a line whose command it certainly has", () => {
  const choose = (line: string) => chooseClientScript(line.split(" "));
  for (const line of ["run true", "-o=json status", "-server a:1 --token-file t run deploy"]) {
    assertEquals(choose(line), "small_cli", line);
  }
  const others = ["", "help run", "-nodes run deploy", "-server status plan", "-v run true"];
  for (const line of [...others, "-cluster=all status", "run --cluster a,b true"]) {
    assertEquals(choose(line), "cli", line);
  }
  assertEquals(chooseClientScript(["status"], "all"), "cli");
});
