/** Releases on the server of the guide, while it gets 20 requests a second. One in ten takes two seconds. */
import { assertEquals, assertGreater } from "@std/assert";
import { dockerTest, writeFile } from "../../support/hosts/docker_host.ts";
import {
  bootShopServer,
  MISSING_FOR_SHOP,
  pushRelease,
  typeCommand,
  writeGuideFiles,
} from "./shop_server.ts";

/** Prints the status and the duration of each request, until `/stop` exists. It repeats none. */
const CLIENT = `
import http.client, os, ssl, threading, time
context = ssl.create_default_context(cafile="/etc/ssl/certs/ca-certificates.crt")
def ask(path):
    start = time.monotonic()
    try:
        connection = http.client.HTTPSConnection("shop.example.com", context=context, timeout=30)
        connection.request("GET", path)
        answer = connection.getresponse()
        status = answer.status if answer.read() else 0
    except Exception:
        status = 0
    os.write(1, b"%d %.1f\\n" % (status, time.monotonic() - start))
start = time.monotonic()
for count in range(12000):
    if os.path.exists("/stop"): break
    threading.Thread(target=ask, args=["/" if count % 10 else "/cgi-bin/slow"]).start()
    time.sleep(max(0, start + (count + 1) / 20 - time.monotonic()))
`;

const deploy = (tag) => `deploy shop.yaml -target role=web -stage-delay 5s -var tag=${tag}`;

/** By name: the command, its exit code, and the release that serves afterwards. */
const RELEASES = {
  "a good release": [deploy("good"), 0, "good"],
  "a slow migration": [deploy("slow"), 0, "slow"],
  "a rollback": ["rollback shop -stage-delay 5s", 0, "good"],
  "a failing migration": [deploy("typo"), 1, "good"],
  "a release that never gets healthy": [deploy("stuck"), 1, "good"],
};

dockerTest("a release on one server loses no request", async (test) => {
  await using host = await bootShopServer();
  await pushRelease(host, "first");
  await pushRelease(host, "good");
  await pushRelease(host, "slow", { migration: "sleep 15" });
  await pushRelease(host, "typo", { migration: "sleep 2; echo syntax error >&2; exit 1" });
  await pushRelease(host, "stuck", { before: "trap 'exit 0' TERM; sleep 999 & wait" });
  await writeGuideFiles(host);
  const first = await typeCommand(
    host,
    `${writeFile("/client.py", CLIENT)}
    for name in db registry; do gcheck secret set $name -target role=web <$name.txt; done
    gcheck ${deploy("first")} -yes`,
  );
  assertEquals(first.code, 0, first.stdout);
  for (const [name, [command, code, tag]] of Object.entries(RELEASES)) {
    await test.step(name, async (step) => {
      const done = await typeCommand(
        host,
        `rm -f /stop; python3 /client.py >/answers & sleep 2
        gcheck ${command} -yes; code=$?; sleep 2; touch /stop; wait; exit $code`,
      );
      const answers = (await host.sh("cat /answers")).split("\n").map((it) => it.split(" "));
      const lost = answers.filter(([status]) => status !== "200");
      const slowest = Math.max(...answers.map(([, seconds]) => Number(seconds)));
      const summary = `${lost.length} of ${answers.length} are lost; the slowest took ${slowest} s`;
      await step.step(summary, () => assertEquals(lost.length, 0, done.stdout));
      const page = await host.sh("curl -sS https://shop.example.com");
      assertEquals([done.code, page], [code, `shop ${tag}`], done.stdout);
      assertGreater(answers.length, 100);
    });
  }
}, MISSING_FOR_SHOP);
