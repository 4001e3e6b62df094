// @ts-check
"use strict";

// Finds the plugins that a program may need, as the official host does: every package below a folder node_modules counts, at any
// depth, whether the program loads it or not.

const fs = require("node:fs");
const path = require("node:path");

/**
 * @typedef {{ name: string, version: string, value: string }} Parameterization
 * @typedef {{ name: string, version: string, server: string, parameterization: Parameterization | undefined }} Plugin
 */

const POLICY_PACK = /^PulumiPolicy\.(?:json|ya?ml)$/;
const SCOPE = "@pulumi/";

/**
 * @param {string} file A package.json.
 * @returns {Plugin[]}
 */
function declaredIn(file) {
  const manifest = JSON.parse(fs.readFileSync(file, "utf8"));
  const { resource, server = "", parameterization, ...given } = manifest.pulumi ?? {};
  if (resource !== true) return [];
  const name =
    given.name || (manifest.name?.startsWith(SCOPE) && manifest.name.slice(SCOPE.length));
  const version = given.version || manifest.version;
  if (!name || !version) throw new Error("expected a plugin's name and version");
  return [{ name, version: version.replace(/^v?/, "v"), server, parameterization }];
}

/**
 * @param {string} program The program's folder.
 * @param {(problem: string) => void} report Gets what can't be read. The search goes on without it.
 * @returns {Plugin[]}
 */
function requiredPlugins(program, report) {
  /** @type {Set<string>} */
  const seen = new Set();

  /** @type {(folder: string, installed: boolean) => Plugin[]} */
  const search = (folder, installed) => {
    if (seen.has(folder)) return [];
    seen.add(folder);
    const entries = fs.readdirSync(folder, { withFileTypes: true });
    if (folder !== program && entries.some(({ name }) => POLICY_PACK.test(name))) return [];
    const holdsPackages = installed || path.basename(folder) === "node_modules";
    return entries.flatMap((entry) => {
      const isManifest = installed && entry.name === "package.json";
      if (entry.isFile() && !isManifest) return [];
      const place = path.join(folder, entry.name);
      try {
        if (entry.isDirectory()) return search(place, holdsPackages);
        if (fs.statSync(place).isDirectory()) return search(fs.realpathSync(place), holdsPackages);
        return isManifest ? declaredIn(place) : [];
      } catch (error) {
        report(`${place}: ${String(error)}`);
        return [];
      }
    });
  };
  return search(program, false);
}

module.exports = { requiredPlugins };
