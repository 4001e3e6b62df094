import * as fs from "node:fs";
import { parse } from "yaml";
import { type Cloud } from "../../../components/config";
import { servicesIn } from "../../../components/core/catalogue";
import { BUILT_IN } from "../../../components/services";

// Prints the packages of a suite's stack file.

const { config } = parse(fs.readFileSync(process.argv[2]!, "utf8")) as {
  config: { "openstack-ha:hosts": Cloud["hosts"] };
};
const services = servicesIn({
  catalogue: BUILT_IN,
  hosts: config["openstack-ha:hosts"],
  services: [],
});
console.log(services.flatMap(({ packages }) => packages).join("\n"));
