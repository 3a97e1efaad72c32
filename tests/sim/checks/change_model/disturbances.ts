/**
 * How each disturbance of a story begins and ends.
 * @module
 */
import type { Player } from "./play.ts";
import { makeRole, type ShopHost } from "./shop.ts";
import type { Disturbance } from "./story.ts";

/** Each part is optional. Time may pass in `command` and `end`, so they run one after the other. */
export interface DisturbanceSteps {
  /** Is called at the very moment of the disturbance. */
  begin?(host: ShopHost, player: Player): unknown;
  command?(host: ShopHost, player: Player, forMs: number): Promise<unknown>;
  /** Is called after `forMs`. Without it, the disturbance is over after its command. */
  end?(host: ShopHost, player: Player): unknown;
}

const hold = (line: string): DisturbanceSteps => ({
  command: (host, player, forMs) =>
    player.gcheck(`${line} -nodes ${nameDaemon(host)} -for ${forMs / 1_000}s -comment work`),
  end() {},
});

/** The steps by kind. */
export const DISTURBANCES: Readonly<Record<Disturbance["kind"], DisturbanceSteps>> = {
  "kill": { begin: ({ member }) => member.kill(), end: ({ member }) => member.start() },
  "power cut": { begin: cutPower, end: boot },
  "late mount": {
    begin(host, player) {
      cutPower(host, player);
      host.unmount();
    },
    command: boot,
    // As with `RequiresMountsFor=`, the service starts when its disk is there.
    end(host) {
      host.mount();
      const reset = "systemctl reset-failed shop; systemctl reset-failed worker";
      void host.linux.run(`systemctl daemon-reload; ${reset}; ${START_ALL}`);
    },
  },
  "missing disk": { begin: (host) => host.unmount(), end: (host) => host.mount() },
  "read-only disk": {
    begin: (host) => host.refuseChanges(/^/, "read-only file system"),
    end: (host) => host.refuseChanges(),
  },
  "full disk": {
    begin(host) {
      host.refuseChanges(/^(?:create|write|link)/, "no space left on device");
      host.member.disk.isFull = true;
    },
    end(host) {
      host.refuseChanges();
      host.member.disk.isFull = false;
    },
  },
  "full /tmp": {
    begin: ({ linux }) => {
      linux.isTmpFull = true;
    },
    end: ({ linux }) => {
      linux.isTmpFull = false;
    },
  },
  "partition": {
    begin: ({ member }, { world }) => world.partition([member]),
    end: (_host, { world }) => world.heal(),
  },
  "rename": { begin: ({ member }) => member.kill(), end: rename },
  "new member": {
    begin: ({ member }) => member.kill(),
    end(host, player) {
      host.member.abandonState();
      host.member.settings.peers = player.world.running.map(({ peer }) => peer);
      return rename(host, player);
    },
  },
  "restart by hand": { begin: restart },
  "edit by hand": { begin: edit },
  "edit and restart": {
    begin(host, player) {
      edit(host, player);
      void restart(host, player);
    },
  },
  "silence": hold("silence add -check shop/conf"),
  "maintenance": hold("maintenance start"),
  "batch": {
    command: (host, player) =>
      player.gcheck(`check role.json -nodes ${nameDaemon(host)} -timeout 60s`, {
        file: makeRole(player.story, player.wanted),
      }),
  },
  "other schedule": { begin: ({ member }) => member.break("motd") },
  "correction": { command: (_host, player) => player.correct() },
};

/** The present name of the daemon of a host. */
export function nameDaemon({ member }: ShopHost): string {
  return member.settings.name ?? member.name;
}

async function rename(host: ShopHost, player: Player): Promise<void> {
  const old = nameDaemon(host);
  host.member.settings = { ...host.member.settings, name: `${old}x` };
  await host.member.start();
  await player.world.pass(15_000);
  await player.gcheck(`forget ${old}`);
}

function cutPower({ member, linux }: ShopHost, { world }: Player): void {
  linux.folders.crash({ keepsNames: world.random.chance(0.5) });
  member.cutPower();
  linux.systemd.cutPower();
}

/** Starts what has failed for a missing disk. */
const START_ALL = "systemctl -q is-failed shop.socket && systemctl stop shop && " +
  "systemctl start shop.socket; systemctl start shop && systemctl start worker";

function boot({ member, linux }: ShopHost): Promise<void> {
  void linux.systemd.boot();
  return member.start();
}

/**
 * The operator also starts the worker. If the restart has failed for a missing disk, no change has seen the
 * worker stop, so the operator starts it when the service runs again.
 */
async function restart(host: ShopHost, { story }: Player): Promise<void> {
  const { linux } = host;
  if (!linux.systemd.isBooted) return;
  const command = story.stopsFirst ? "systemctl stop shop; systemctl start" : "systemctl restart";
  const status = await linux.run(`${command} shop && systemctl start worker`);
  if (status === 0 || host.isMounted) return;
  await linux.run("until systemctl -q is-active shop; do sleep 1; done; " + START_ALL);
}

function edit(host: ShopHost, player: Player): void {
  if (host.isMounted) host.edit("conf", `edit-${player.nextNumber()}-fine`);
}
