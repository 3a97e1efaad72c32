/**
 * A `compose` check with nothing to do, and a release of all services, beside `docker compose up -d`.
 * @module
 */
import {
  bootDockerHost,
  makeImage,
  MISSING_FOR_DOCKER,
  startMembers,
  writeFile,
} from "../support/hosts/docker_host.ts";
import { SETTLE_MS } from "../../lib/checks/runner/change/units.ts";
import type { Section } from "./figure.ts";
import { timeInTurn, timeMs } from "./timing.ts";

const SIZES = [3, 50];
const PATH = "/srv/shop/compose.yaml";
const UP = `docker compose -f ${PATH} up -d 2>/dev/null`;
const DEPLOY = "gcheck deploy /root/shop.json -nodes '*' -every 1h -yes -stage-delay 0s";

/** The section `compose`. */
export function compose(rounds: number): Section {
  return {
    name: "compose",
    missing: () => Promise.resolve(MISSING_FOR_DOCKER),
    async measure(tell) {
      await using host = await bootDockerHost();
      await host.sh(["shop:1", "shop:2"].map((name) => makeImage(name)).join(""));
      await startMembers([host]);
      for (const size of SIZES) {
        const compare = (what: string, [value, theirs]: readonly number[]) =>
          tell({
            what: `${size} services: ${what}`,
            value: value!,
            unit: "ms",
            floor: { what: "docker compose up -d", value: theirs! },
          });
        const [first, second] = ["shop:1", "shop:2"].map((image) => formatProject(size, image));
        await host.sh(`${writeFile(PATH, first!)}${UP}\n${writeRole(first!)}${DEPLOY}`);
        const idle = ["gcheck check /root/shop.json", UP].map((line) => () => host.sh(line));
        compare("nothing to do", await timeInTurn(idle, rounds));
        const oursMs = await timeMs(() => host.sh(writeRole(second!) + DEPLOY));
        await host.sh("gcheck schedule remove shop");
        const theirsMs = await timeMs(() => host.sh(writeFile(PATH, first!) + UP));
        compare("a release, without the wait for a crash", [oursMs - SETTLE_MS, theirsMs]);
        await host.sh(writeRole(first!) + DEPLOY);
        const calls = await host.sh(countCalls(writeRole(second!) + DEPLOY));
        await host.sh("gcheck schedule remove shop");
        const what = `${size} services: starts of docker in a release`;
        tell({ what, value: Number(calls), unit: "×", note: "docker compose up -d is one" });
      }
    },
  };
}

/** A script that runs another one, and prints how often anything has started `docker` meanwhile. */
function countCalls(script: string): string {
  const path = "/usr/local/bin/docker";
  return `${writeFile(path, '#!/bin/sh\necho >>/tmp/calls; exec /bin/docker "$@"')}chmod +x ${path}
    ${script} >&2
    wc -l </tmp/calls; rm ${path} /tmp/calls`;
}

function formatProject(size: number, image: string): string {
  const service = { image, network_mode: "none", restart: "unless-stopped" };
  const services = Array.from({ length: size }, (_, index) => [`app${index}`, service]);
  return JSON.stringify({ services: Object.fromEntries(services) }, null, 1);
}

function writeRole(content: string): string {
  const file = { type: "file_equals", path: PATH, content, mode: "0644", repair: true };
  const shop = { type: "compose", path: PATH, repair: true, depends_on: "file" };
  return writeFile("/root/shop.json", JSON.stringify({ file, shop }));
}
