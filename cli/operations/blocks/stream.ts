import type { Readable } from "node:stream";

/** Reads a stream in pieces of a known length, or in lines. One call at a time. */
export class Reader {
  private readonly chunks: AsyncIterator<Buffer, undefined>;
  private rest: Buffer = Buffer.alloc(0);

  constructor(stream: Readable) {
    this.chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
  }

  /** @param take Returns how many bytes of a chunk complete the piece, or -1 if it needs more. */
  private async piece(take: (chunk: Buffer) => number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (;;) {
      const end = take(this.rest);
      if (end >= 0) {
        parts.push(this.rest.subarray(0, end));
        this.rest = this.rest.subarray(end);
        return Buffer.concat(parts);
      }
      parts.push(this.rest);
      const { value } = await this.chunks.next();
      if (!value) throw new Error("the connection has ended");
      this.rest = value;
    }
  }

  bytes(count: number): Promise<Buffer> {
    let missing = count;
    return this.piece(({ length }) => (missing <= length ? missing : ((missing -= length), -1)));
  }

  async line(): Promise<string> {
    const line = await this.piece((chunk) => chunk.indexOf("\n") + 1 || -1);
    return line.toString().slice(0, -1);
  }
}

/** Requests that wait for their answers, by number. */
export class Waiting<T> {
  private readonly open = new Map<number, PromiseWithResolvers<T>>();
  private count = 0;
  private failure: Error | undefined;

  /** @param send Gets the request's number. */
  async ask(seconds: number, send: (id: number) => void): Promise<T> {
    if (this.failure) throw this.failure;
    const [id, answer] = [this.count++, Promise.withResolvers<T>()];
    this.open.set(id, answer);
    const timer = setTimeout(() => {
      answer.reject(new Error(`no answer within ${seconds} s`));
    }, 1000 * seconds);
    try {
      send(id);
      return await answer.promise;
    } finally {
      clearTimeout(timer);
      this.open.delete(id);
    }
  }

  answer(id: number, value: T): void {
    this.open.get(id)?.resolve(value);
  }

  /** All requests fail, also later ones. */
  fail(error: Error): void {
    this.failure ??= error;
    for (const { reject } of this.open.values()) reject(this.failure);
  }
}
