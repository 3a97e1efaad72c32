/**
 * How each disturbance of a story begins and ends.
 * @module
 */
import { HostError } from "../../../../lib/base/errors.ts";
import type { FleetHost } from "./host.ts";
import type { Player } from "./play.ts";
import type { Disturbance } from "./story.ts";

type Step = (host: FleetHost, player: Player) => unknown;

/** By kind. `begin` is called at the very moment. Time may pass in `command` and `end`. */
export const DISTURBANCES: Readonly<
  Record<Disturbance["kind"], { begin?: Step; command?: Step; end?: Step }>
> = {
  "client dies": { begin: (_host, player) => player.client.kill() },
  "Ctrl-C": { begin: (_host, player) => player.client.interrupt() },
  "kill": { begin: ({ member }) => member.kill(), end: ({ member }) => member.start() },
  "balancer lost": { begin: ({ member }) => member.kill(), end: ({ member }) => member.start() },
  "power cut": {
    begin({ member, linux }, { world }) {
      linux.folders.crash({ keepsNames: world.random.chance(0.5) });
      member.cutPower();
      linux.systemd.cutPower();
    },
    end({ member, linux }) {
      void linux.systemd.boot();
      return member.start();
    },
  },
  "partition": {
    begin: ({ member }, { world }) => world.partition([member]),
    end: (_host, { world }) => world.heal(),
  },
  "full disk": {
    begin({ member, linux }) {
      member.disk.isFull = true;
      member.isAuditFull = member.audit.length % 2 === 0;
      linux.folders.beforeChange = (change) => {
        if (/^(?:create|write|link)/.test(change)) throw new HostError("no space left on device");
      };
    },
    end({ member, linux }) {
      member.disk.isFull = false;
      member.isAuditFull = false;
      linux.folders.beforeChange = () => {};
    },
  },
  "silence": {
    command: ({ member }, player) =>
      player.ask(`maintenance start -nodes ${member.name} -for 1h -comment work`),
    end: ({ member }, player) => player.ask(`maintenance end -nodes ${member.name}`),
  },
  "other role": {
    command: ({ member }, player) => player.ask(`tags set role=spare -nodes ${member.name}`),
    end: ({ member }, player) => player.ask(`tags set role=web -nodes ${member.name}`),
  },
  "new member": { command: (_host, player) => player.addMember() },
  "second deploy": { command: (_host, player) => player.deploy(player.trace.wanted, "bob") },
  "secret set": {
    command(_host, player) {
      player.trace.token = `token-of-${player.world.nowMs}`;
      return player.setToken(player.trace.token);
    },
  },
  "patch job": {
    begin: (host) => {
      host.needsPatch = true;
    },
    command: (_host, player) => player.ask("schedule run patch"),
  },
  "apply": {
    command(_host, player) {
      const { old } = player.trace;
      // The old file may contradict a schedule that has been renamed since.
      return player.start("apply fleet.json -force", {
        ...old,
        app: { ...old.app, conf: "hotfix-0-fine" },
      }, "bob");
    },
  },
};
