/** `repair: true` of `package` with the managers of rpm; `tests/oracles/` has apt. */
import { unstableRoot } from "../support/hosts/distribution_roots.ts";
import { testPackageRepair } from "../support/hosts/package_repairs.ts";

testPackageRepair("dnf", "dnf 4");
testPackageRepair("dnf", "dnf 5", { root: unstableRoot });
testPackageRepair("zypper");
