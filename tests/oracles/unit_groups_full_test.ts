/** A unit that only groups others, and whose instances crash, with the real systemd. */
import { assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { logDaemon } from "../support/log_daemon.ts";

containerTest("a group or a target fails while its instances keep crashing", async (container) => {
  await container.sh(`cd /etc/systemd/system
    unit() { file=$1; shift; printf '%s\\n' "$@" >"$file"; }
    unit stream.service [Unit] 'Wants=stream@1.service stream@2.service' \\
      [Service] Type=oneshot ExecStart=true RemainAfterExit=yes
    unit shop.target [Unit] 'Wants=shop@1.service shop@2.service'
    for group in stream.service shop.target; do
      name=\${group%.*}
      echo 'exec sleep 600' >/$name.sh
      unit $name@.service [Unit] PartOf=$group [Service] "ExecStart=sh /$name.sh %i" Restart=always
      systemctl start $group
    done`);
  const { gcheck, startUnit } = logDaemon("/var/lib/node", (line) => container.inside(line));
  await startUnit();
  const send = async (checks) => {
    await container.sh(`printf %s '${JSON.stringify(checks)}' >/checks.json`);
    return await gcheck("check", "/checks.json", "-v");
  };
  const crash = (after) =>
    `[ $1 = 1 ] && exec sleep 600; sleep ${after}; echo no such table; exit 1`;

  // An instance that ends at once reaches its start limit, which must not stop the rollback.
  for (const [name, after] of [["stream", 2], ["shop.target", 0]]) {
    const base = name.split(".")[0];
    const path = `/${base}.sh`;
    const { stdout } = await send({
      code: { type: "file_equals", path, content: crash(after), mode: "0644", repair: true },
      runs: { type: "service", name, repair: true, restart_after: "code", recheck: "1s" },
    });
    assertMatch(stdout, new RegExp(`${base}@2.service[^]*no such table`));
    assertEquals(
      await container.sh(`cat ${path}; systemctl is-active ${base}@2`),
      "exec sleep 600\nactive",
    );
  }

  await container.sh(`echo '${crash(3)}' >/shop.sh; systemctl restart shop.target
    until [ $(systemctl show --value -p NRestarts shop@2) -ge 2 ]; do sleep 0.5; done`);
  const runs = { type: "service", name: "shop.target" };
  assertMatch((await send({ runs })).stdout, /shop@2.service is in a crash loop/);
  assertEquals((await send({ runs: { ...runs, allow_restarts: true } })).code, 0);

  await container.sh(`cd /etc/systemd/system; printf '[Unit]\\nWants=shop.target\\n' >all.target
    echo PartOf=all.target >>shop.target; systemctl daemon-reload; systemctl start all.target`);
  const outer = await send({ runs: { ...runs, name: "all.target" } });
  assertMatch(outer.stdout, /shop@2.service is in a crash loop/);
}, { boot: true });
