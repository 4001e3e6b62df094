/** Which TCP ports accept a connection. One curl tries all, because an emulated guest starts processes slowly. */

/** The command. Most ports are closed or speak no HTTP, so curl's exit code says nothing. */
export function connecting(addresses: readonly string[], ports: readonly string[]): string {
  return `curl --silent --noproxy '*' --parallel --parallel-immediate --parallel-max 200 --max-time 8 --output /dev/null \\
  --write-out '%{url} %{time_connect}\\n' 'http://{${addresses.join()}}:{${ports.join()}}' || true`;
}

/** Each `address:port` that accepted, from the command's output. */
export function connected(output: string, expected: number): string[] {
  const tries = [...output.matchAll(/^http:\/\/(\S+) ([\d.]+)$/gm)];
  if (tries.length !== expected)
    throw new Error(`expected ${expected} tries to connect, got ${tries.length}`);
  return tries.flatMap(([, where, seconds]) => (Number(seconds) > 0 ? [where!] : [])).sort();
}
