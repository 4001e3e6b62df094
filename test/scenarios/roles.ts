import { testRoles } from "./support/roles";
import { DEFAULT_APIS } from "./support/things";

// A reader, a member of another project and a stranger change nothing in the APIs that every cloud has.

testRoles(DEFAULT_APIS);
