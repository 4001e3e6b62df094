import * as path from "node:path";

/** What the runner knows of a lab, in files beside its project. */
export function notesOf(project: string) {
  const at = (name: string): string => path.join(project, "..", "notes", name);
  return {
    /** The stack file and the program, as `init` wrote them. */
    stackFile: at("Pulumi.sharedtest.yaml"),
    program: at("index.ts"),
    /** The commit whose package is installed. Empty if the checkout had changes. */
    commit: at("commit"),
    /** It exists while the hosts have what the stack file says: after a scenario that passed, or an `up` of the runner. */
    settled: at("settled"),
    /** The load balancer with amphorae that a scenario has left for the next. */
    balancer: at("balancer.json"),
    /** It exists once a scenario has spent the lab. */
    spent: at("spent"),
    /** It exists once `first-up` has passed. */
    built: at("built"),
  };
}
