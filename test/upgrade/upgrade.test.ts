import { beginWithRelease, endWithDestroy } from "./takeover";

// The last release's lab as it comes, with one compute host. test/security/security.test.ts begins with the same tests, and goes on.

beginWithRelease((text) => text.replace(/^.*name: cmp2.*\n/m, ""));
endWithDestroy();
