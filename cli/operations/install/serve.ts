import { randomBytes } from "node:crypto";
import * as dgram from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import { type AddressInfo, isIPv4 } from "node:net";
import { pipeline } from "node:stream";
import { url } from "../../../components/core/url";

/** Serves each medium to its BMC alone, at a path that nobody can guess, for as long as the installer loads. */

export interface Offer {
  readonly url: string;
  /** Bytes that the BMC has read. */
  sent: number;
  /** Another address that knew the path. */
  stranger?: string | undefined;
  end(): void;
}

interface Offered extends Offer {
  readonly file: string;
  readonly clients: readonly string[];
  readonly responses: Set<http.ServerResponse>;
}

export class MediaServer {
  private readonly offers = new Map<string, Offered>();
  private readonly server = http.createServer((request, response) => {
    this.answer(request, response);
  });
  private listening: Promise<unknown> | undefined;
  private readonly address: string | undefined;
  private readonly port: number;

  /** @param at `[ADDRESS][:PORT]`, where BMCs reach this machine. */
  constructor(at = "") {
    const [address = "", port = "0", ...rest] = at.trim().split(":");
    if (
      (address && !isIPv4(address)) ||
      !/^\d+$/.test(port) ||
      Number(port) > 65535 ||
      rest.length > 0
    )
      throw new Error(
        `--serve: expected [ADDRESS][:PORT], got ${JSON.stringify(at)}. Fix: write one such as 10.20.9.2:8080`,
      );
    this.address = address || undefined;
    this.port = Number(port);
  }

  async offer(file: string, bmc: string): Promise<Offer> {
    const clients = (await lookup(bmc, { all: true, family: 4 })).map(({ address }) => address);
    // On all addresses: the one that BMCs use may be a router's.
    this.listening ??= once(this.server.listen(this.port, "0.0.0.0"), "listening").catch(
      (error: unknown) => {
        throw new Error(`--serve: ${(error as Error).message}. Fix: name another port`, {
          cause: error,
        });
      },
    );
    await this.listening;
    const { port } = this.server.address() as AddressInfo;
    // Some BMCs need the ending.
    const path = `/${randomBytes(16).toString("hex")}.iso`;
    const offered: Offered = {
      ...{ file, clients, sent: 0, responses: new Set() },
      url: url("http", `${this.address ?? (await addressTowards(clients[0]!))}:${port}`, path),
      end: () => {
        this.offers.delete(path);
        for (const each of offered.responses) each.destroy();
      },
    };
    this.offers.set(path, offered);
    return offered;
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  private answer(
    { headers, method, socket, url: path = "" }: http.IncomingMessage,
    response: http.ServerResponse,
  ): void {
    const offer = this.offers.get(path);
    const isBmc = offer?.clients.includes(socket.remoteAddress ?? "");
    if (offer && !isBmc) offer.stranger = socket.remoteAddress;
    if (!offer || !isBmc || (method !== "GET" && method !== "HEAD"))
      return void response.writeHead(404).end();
    const { size } = fs.statSync(offer.file);
    const range = rangeOf(headers.range, size);
    const { start, end } = range ?? { start: 0, end: size - 1 };
    if (start > end)
      return void response.writeHead(416, { "content-range": `bytes */${size}` }).end();
    response.writeHead(range ? 206 : 200, {
      "accept-ranges": "bytes",
      "content-length": end - start + 1,
      "content-type": "application/octet-stream",
      ...(range && { "content-range": `bytes ${start}-${end}/${size}` }),
    });
    if (method === "HEAD") return void response.end();
    const content = fs.createReadStream(offer.file, { start, end });
    offer.responses.add(response);
    // A BMC hangs up when it has read enough. That is no error.
    pipeline(content, response, () => offer.responses.delete(response));
    content.on("data", (data) => (offer.sent += data.length));
  }
}

/** Most BMCs read the medium in pieces, as the server asks for them. */
function rangeOf(header = "", size: number): { start: number; end: number } | undefined {
  const [, from = "", to = ""] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
  if (from === "")
    return to === "" ? undefined : { start: Math.max(0, size - Number(to)), end: size - 1 };
  return { start: Number(from), end: Math.min(size - 1, to === "" ? size : Number(to)) };
}

/** This machine's address on the way there. It sends nothing. */
async function addressTowards(address: string): Promise<string> {
  const socket = dgram.createSocket("udp4");
  try {
    socket.connect(9, address);
    await once(socket, "connect");
    return socket.address().address;
  } finally {
    socket.close();
  }
}
