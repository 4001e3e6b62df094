import test from "ava";
import { optionalServices } from "../../components/config/catalogue";
import { isApi } from "../../components/core/service";
import { BUILT_IN } from "../../components/services";
import { DEFAULT_APIS, OPTIONAL_APIS, PAGES } from "../scenarios/support/things";

const names = (services: readonly { name: string }[]): string[] =>
  services.map(({ name }) => name).sort();

test("the scenarios of roles try every API, and CI's part has those of every cloud", (t) => {
  const optional = optionalServices(BUILT_IN);
  const apis = names(BUILT_IN.services.filter(isApi));
  t.deepEqual(
    Object.keys(DEFAULT_APIS).sort(),
    apis.filter((name) => !optional.includes(name)),
  );
  t.deepEqual(
    Object.keys(OPTIONAL_APIS).sort(),
    apis.filter((name) => optional.includes(name)),
  );
});

test("they also try every page that has only HAProxy's password", (t) => {
  t.deepEqual(
    PAGES,
    names(
      BUILT_IN.services.filter(({ frontends = [] }) => frontends.some((each) => each.password)),
    ),
  );
});
