import { spawn } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { eventually } from "../../components/access/openstack";
import { collect } from "../../components/util/process";
import { run } from "./lab";

/** Another site's S3: MinIO on this machine, at an address that outlives a lab. */
export class Buckets {
  readonly accessKey = "cloud";
  readonly secretKey = randomUUID();
  readonly url: string;
  private readonly folder = fs.mkdtempSync("/var/tmp/openstack-ha-buckets-");
  private stop: (() => Promise<unknown>) | undefined;

  constructor(private readonly address: string) {
    this.url = `http://${address}:9000`;
  }

  async start(): Promise<void> {
    await run("ip", ["address", "replace", `${this.address}/32`, "dev", "lo"], 10);
    const server = spawn(
      "minio",
      ["server", "--quiet", "--address", new URL(this.url).host, this.folder],
      {
        stdio: ["ignore", "ignore", "inherit"],
        env: {
          ...process.env,
          ...{ MINIO_BROWSER: "off", MINIO_UPDATE: "off" },
          ...{ MINIO_ROOT_USER: this.accessKey, MINIO_ROOT_PASSWORD: this.secretKey },
        },
      },
    );
    await once(server, "spawn");
    const ended = once(server, "close");
    this.stop = () => (server.kill("SIGKILL"), ended);
    await eventually("an answer of MinIO", 60, () => this.rclone("lsd", "s3:"));
  }

  /** The buckets are below `s3:`. */
  async rclone(...words: string[]): Promise<string> {
    const options = {
      ...{ TYPE: "s3", PROVIDER: "Minio", ENDPOINT: this.url },
      ...{ ACCESS_KEY_ID: this.accessKey, SECRET_ACCESS_KEY: this.secretKey },
    };
    const variables = Object.entries(options).map(
      ([key, value]) => [`RCLONE_CONFIG_S3_${key}`, value] as const,
    );
    const env = { ...process.env, ...Object.fromEntries(variables) };
    const { status, stderr, stdout } = await collect("rclone", words, { env });
    if (status !== 0) throw new Error(stderr);
    return stdout;
  }

  /** With Object Lock, as docs/server-backups.md advises. */
  async createLocked(bucket: string): Promise<void> {
    const retention =
      "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>" +
      "<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
    await this.put(bucket, "x-amz-bucket-object-lock-enabled: true", "");
    const md5 = createHash("md5").update(retention).digest("base64");
    await this.put(`${bucket}?object-lock=`, `Content-MD5: ${md5}`, retention);
  }

  private async put(path: string, header: string, body: string): Promise<void> {
    const sum = createHash("sha256").update(body).digest("hex");
    const signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-H", `x-amz-content-sha256: ${sum}`];
    const request = ["-X", "PUT", "-H", header, "-d", body, `${this.url}/${path}`];
    const login = ["-u", `${this.accessKey}:${this.secretKey}`];
    await run("curl", ["-sS", "--fail-with-body", ...signed, ...login, ...request], 60);
  }

  async remove(): Promise<void> {
    await this.stop?.();
    await run("ip", ["address", "flush", "dev", "lo", "to", `${this.address}/32`], 10);
    fs.rmSync(this.folder, { recursive: true });
  }
}
