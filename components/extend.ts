/// <reference lib="es2024" />

/** `openstack-ha/extend`: what a site's own steps, services and rules are made of (docs/extend.md). */

// For the type `Cloud`, which gets the services' options from there.
import type {} from "./services";

export { z } from "zod";
export { flag, integer, text } from "./config/primitives";
export { defineExtension, defineOptions, type Extension } from "./core/extension";
export type { SiteRule as Rule } from "./core/rule";
export * from "./openstack/toolkit";
