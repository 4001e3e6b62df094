import { OpenStack } from "../components/access/openstack";
import { openHealthyLab, untilCalm } from "../test/support/lab";

/** Tokens a second through the public VIP, each with one request that uses it. Compare two values of `security.tls` on one lab. */

const CLIENTS = 6;
const SECONDS = 15;

async function main(): Promise<void> {
  const { cloud, outputs } = await openHealthyLab();
  await untilCalm();
  for (const round of ["warm-up", "1", "2", "3"]) {
    const began = Date.now();
    let count = 0;
    const client = async (): Promise<void> => {
      for (; Date.now() < began + 1000 * SECONDS; count++)
        await (await OpenStack.admin(outputs)).ask("GET", "identity", "/regions");
    };
    await Promise.all(Array.from({ length: CLIENTS }, client));
    console.log(
      `security.tls ${cloud.security.tls}, round ${round}: ${((1000 * count) / (Date.now() - began)).toFixed(1)} tokens a second`,
    );
  }
}

void main();
