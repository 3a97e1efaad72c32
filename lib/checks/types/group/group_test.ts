import { table } from "../../../../tests/support/plan_tables.ts";

table(
  "group",
  { name: "ops" },
  { group: { name: "ops", id: 50, members: ["a", "b"] }, ownIds: [7], unknownUsers: [] },
  [
    [{ gid: 60 }, { group: undefined }, ["groupadd -g 60 -- ops"]],
    [{ system: true }, { group: undefined }, ["groupadd -r -- ops"]],
    [{ members: { "consist-of": ["a", "c"] } }, { unknownUsers: ["c"] }, [
      "gpasswd -d b -- ops",
      "gpasswd -a c -- ops after user c",
    ]],
    [{ gid: 60 }, {}, ["groupmod -g 60 -- ops"]],
    [{ gid: 60 }, { ownIds: [50] }, /never renumbers the daemon's own group/],
    [{ members: ["a", "c"] }, { unknownUsers: ["c"] }, ["gpasswd -a c -- ops after user c"]],
    [{ members: { "consist-of": ["a"] } }, {}, ["gpasswd -d b -- ops"]],
    [{ absent: true }, {}, ["groupdel -- ops"]],
  ],
);
