import type * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig } from "../config";

/** What a deployed cloud tells its operator. */
export interface CloudOutputs {
  /** Keystone's public address. */
  readonly authUrl: string;
  /** Public addresses of the APIs, by service. */
  readonly endpoints: Readonly<Record<string, string>>;
  /** By name. `address` is on the management network. */
  readonly hosts: Readonly<
    Record<string, Pick<HostConfig, "failureDomain" | "roles"> & { readonly address: string }>
  >;
  readonly region: string;
  /** Certificate of the public APIs' CA, for clients that do not trust it yet. */
  readonly authority?: string;
  readonly vips: Cloud["vips"];
  /** With libvirt: the public key that hypervisors have to accept for fencing. */
  readonly fenceKey?: pulumi.Output<string>;
  /** Secret. */
  readonly adminPassword: pulumi.Output<string>;
  /** Secret: it logs in to every host. */
  readonly sshPrivateKey: pulumi.Output<string>;
  /** Public keys, by host. */
  readonly sshHostKeys: pulumi.Output<Readonly<Record<string, string>>>;
}

/** The same as plain values, secrets in clear text. */
export type Outputs = {
  readonly [K in keyof CloudOutputs]: CloudOutputs[K] extends pulumi.Output<infer T> | undefined
    ? T
    : CloudOutputs[K];
};
