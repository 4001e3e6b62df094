import type { Draft, Server } from "../../plan";
import type { Fact } from "./facts";
import type { Machine } from "./model";

/** The limits of Nova's API. */
const MOST = { description: 255, tag: 60, tags: 50 };
const HOSTNAME =
  /^(?=.{2,255}$)[a-z\d]([a-z\d-]{0,61}[a-z\d])?(\.[a-z\d]([a-z\d-]{0,61}[a-z\d])?)*$/i;

/** A VM's host name, description and tags, as far as Nova takes them. */
export function labelsOf(
  machine: Machine,
): Pick<Draft<Server>, "description" | "hostname" | "tags"> & { facts: Fact[] } {
  const { hostname = "", tags: all = [] } = machine;
  const whole = (machine.description ?? "").replace(/[\s\p{C}]+/gu, " ").trim();
  const description = whole.slice(0, MOST.description).replace(/\p{Cs}$/u, "");
  const tags = [...new Set(all)]
    .filter((tag) => tag.length <= MOST.tag && !/[,/]/.test(tag))
    .slice(0, MOST.tags);
  const isValid = HOSTNAME.test(hostname);
  const lost = [
    ...(hostname && !isValid ? [`the host name ${hostname}`] : []),
    ...(description === whole ? [] : ["the end of its description"]),
    ...all.filter((tag) => !tags.includes(tag)).map((tag) => `the tag ${tag}`),
  ];
  return {
    hostname: isValid ? hostname : undefined,
    description: description || undefined,
    tags,
    facts: lost.map((what) => ({ kind: "label", what })),
  };
}
