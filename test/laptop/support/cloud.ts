import test from "ava";
import { initialState } from "../../cloud/support/machine";
import { committed, Scratch } from "../../cloud/support/scratch";

/** The smallest lab, as docs/one-host.md describes it. */

export const STACK = "laptoptest";

/** How the machine was without it. */
export const machine = initialState(STACK);

export const scratch = new Scratch(STACK, committed("10.94.", "laptop", "10.78."));

test.after.always(() => scratch.dispose());
