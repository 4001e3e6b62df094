/// <reference lib="es2023" />

/** `openstack-ha/extend`: what a site's own steps, services and rules are made of (docs/extend.md). */

// For the type `Cloud`, which gets the services' options from there.
import type {} from "./services";

export { z } from "zod";
export type { Cloud, HostConfig, Role } from "./config";
export { flag, integer, text } from "./config/primitives";
export { defineExtension, defineOptions, type Extension, script } from "./core/extension";
export { hostStep, type HostStepArgs } from "./core/host-step";
export type { SiteRule as Rule } from "./core/rule";
export { encrypted, inClear, tcp, udp } from "./core/service";
export * from "./openstack/toolkit";
export { lines } from "./util/render";
