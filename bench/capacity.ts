import { NEWEST_RELEASE } from "../components/config/release";
import { withScheduler } from "../test/daemons/support/scheduler";

/** The times of `openstack-ha-capacity` for 500 hosts and 10,000 servers, in a real MariaDB. It needs root, and a lab's image. */

async function main(): Promise<void> {
  const { image, schedule } = await withScheduler(NEWEST_RELEASE);
  try {
    schedule("large", 1, false);
    const inputs = { report: "", notices: "", why: '"server1"', restart: '["cmp1"]', moves: "" };
    for (const [verb, input] of Object.entries(inputs)) {
      const began = performance.now();
      image.must(`openstack-ha-capacity ${verb}`, input);
      console.log(`${verb}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
    }
    console.log(
      `the scheduler's questions, in seconds: ${JSON.stringify(schedule("ask", 1, false))}`,
    );
  } finally {
    image.close();
  }
}

void main();
