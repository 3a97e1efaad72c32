/** Stories of the model of changes for each kind of unit, and for first installations. */
import { assertHolds } from "./main.ts";

const round = (part, effect) => ({ part, effect });

const STORIES = {
  "a socket listens again after its service has hit the start limit": {
    hasSocket: true,
    restartsItself: true,
    rounds: [round("conf", "dies")],
  },
  "a timer is armed again after a typo": { hasTimer: true, rounds: [round("unit", "dies")] },
  "a part runs again after a failed restart": { isPartOf: true, rounds: [round("conf", "dies")] },
  "a service whose reload hangs is restarted, and takes the next change": {
    reloads: true,
    hangsInReload: true,
    rounds: [round("conf", "dies"), round("conf", "fine")],
  },
  "a refused first installation leaves the old files, and its correction runs": {
    isNew: true,
    rounds: [round("conf", "refused"), round("conf", "fine")],
  },
};

for (const [name, story] of Object.entries(STORIES)) {
  Deno.test(name, async () => void await assertHolds({ seed: 1, size: 1, ...story }));
}

for (const verb of ["reload", "restart"]) {
  for (const effect of ["fine", "dies", "sick", "crashes"]) {
    Deno.test(`a change whose ${verb} is cancelled is judged by its files: ${effect}`, async () => {
      const disturbances = [{ kind: "restart by hand", at: "restart", afterMs: 100 }];
      const rounds = [{ ...round("conf", effect), disturbances }];
      await assertHolds({ seed: 1, size: 1, reloads: verb === "reload", stopsFirst: true, rounds });
    });
  }
}
