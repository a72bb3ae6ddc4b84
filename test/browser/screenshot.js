// Writes the picture of the README: a cluster runs a skewed job and is deleted, and `sluice ui` shows its history.

import { launch } from "./browser.js";
import { runSkewedJob, Site, waitFor } from "./processes.js";

const site = new Site();
const browser = await launch();
try {
  await site.startCoordinators(1);
  await site.startExecutors(2);
  const id = await runSkewedJob(site, 1_000_000, "--mode", "overwrite");
  const { url } = await site.startUI();
  await waitFor("the record of the job", async () => (await fetch(`${url}/jobs/${id}`)).ok);
  await site.deleteCluster();
  const page = await browser.newPage({ viewport: { width: 1120, height: 800 }, colorScheme: "light" });
  await page.goto(`${url}/jobs/${id}`);
  const last = await page.locator("#partitions").boundingBox();
  if (!last) throw new Error("the page has no partitions");
  const clip = { x: 0, y: 0, width: 1120, height: Math.ceil(last.y + last.height) + 14 };
  await page.screenshot({ path: process.argv[2], fullPage: true, clip });
} finally {
  await browser.close();
  await site.close();
}
