import { assertEquals } from "@std/assert";
import { findTerminalProgram } from "./terminal_programs.ts";

Deno.test("consoles and editors need a terminal, also in a container", () => {
  for (
    const [line, program] of [
      ["bash", "bash"],
      ["sudo -u postgres psql shop", "psql"],
      ["cd /srv/shop && docker compose exec web sh", "sh"],
      ["docker compose -p shop exec -u root web /bin/bash -l", "bash"],
      ["docker compose exec db psql -U postgres", "psql"],
      ["docker compose run --rm --no-deps web bin/rails console", "rails"],
      ["docker exec -it shop-web-1 python manage.py shell", "python"],
      ["RAILS_ENV=production bundle exec rails c", "rails"],
      ["mariadb -u root -psecret shop", "mariadb"],
      ["vim /etc/hosts", "vim"],
    ]
  ) {
    assertEquals(findTerminalProgram([line]), program, line);
    if (!line.includes("&&")) assertEquals(findTerminalProgram(line.split(" ")), program, line);
  }
});

Deno.test("a command with a script, a query or an input needs none", () => {
  for (
    const line of [
      "sh -c 'echo; bash'",
      "bash deploy.sh",
      "which bash",
      "docker compose exec web which bash",
      "docker compose run --rm node",
      "docker run -d python python",
      "docker compose exec db psql -U postgres -c 'select 1'",
      "docker compose exec -T db psql shop < dump.sql",
      "gunzip -c dump.gz | psql shop",
      "psql -l",
      "psql --version",
      "mysql -e 'show tables'",
      "redis-cli ping",
      "top -bn1",
      "cat <<END >shells\nbash\nEND",
      "apt-get install \\\n vim",
      "curl -s example.com |\n sh",
      "case $1 in\n a) true ;;\nesac",
    ]
  ) assertEquals(findTerminalProgram([line]), undefined, line);
  assertEquals(findTerminalProgram(["echo", "a; bash"]), undefined);
});
