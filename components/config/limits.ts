/** Chosen: twice the largest cloud that is previewed in bench/scale.ts. Larger input is refused before it can take minutes or all memory. */
export const LIMITS = {
  fileBytes: 2 ** 20,
  /** An import plan, a certificate, a patch, or a record of updates. */
  otherFileBytes: 16 * 2 ** 20,
  aliases: 5000,
  /** After aliases are expanded. */
  values: 200_000,
  depth: 32,
  hosts: 1000,
  /** Pulumi passes a stack's options in one environment variable, and Linux limits that to 128 KiB (MAX_ARG_STRLEN). */
  optionBytes: 2 ** 17,
} as const;
