/** A host that could not be asked. */
export interface Unreached {
  readonly problem: "down" | "host-key" | "login" | "sudo" | "bastion" | "other";
  /** The client's own words. */
  readonly detail: string;
  /** Fingerprint of the key that was offered instead of the pinned one. */
  readonly offered?: string;
}

/** What `ssh` says when it does not get in. */
export function parseRefusal(detail: string, code: number | null): Unreached {
  const words = detail.trim().split("\n");
  const last = words.at(-1)?.trim() ?? "";
  const offered = /(SHA256:[A-Za-z0-9+/]+)/.exec(detail)?.[1];
  // It warns first, of a name that it cannot resolve.
  const sudo = words.findLast((line) => /^sudo: |: sudo: (?:command )?not found/.test(line));
  if (sudo !== undefined) return { problem: "sudo", detail: sudo };
  if (/Host key verification failed|HOST IDENTIFICATION HAS CHANGED/.test(detail)) {
    return { problem: "host-key", detail: last, ...(offered ? { offered } : {}) };
  }
  if (detail.includes("Permission denied")) return { problem: "login", detail: last };
  if (/stdio forwarding failed|Connection closed by UNKNOWN port 65535/.test(detail)) {
    return { problem: "bastion", detail: words[0]?.trim() ?? last };
  }
  if (
    /timed out|Connection refused|No route to host|Could not resolve|Network is unreachable/.test(
      detail,
    )
  ) {
    return { problem: "down", detail: last };
  }
  return { problem: "other", detail: last === "" ? `ssh ended with code ${String(code)}` : last };
}
