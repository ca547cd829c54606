// Signs a user in with Chromium, for the Go package oidctest. The arguments are a file with that package's visit, and an address.
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { chromium } from '@playwright/test';

const visit = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const browser = await chromium.launch({
  executablePath:
    process.env.CHROMIUM ?? execSync('command -v chromium || command -v chromium-browser').toString().trim(),
  args: ['--no-proxy-server', ...(visit.HostRules ? [`--host-resolver-rules=${visit.HostRules}`] : [])],
});
const page = await browser.newPage({ ignoreHTTPSErrors: true });
page.setDefaultTimeout(90_000);
const press = (name) => page.getByRole('button', { name }).click();
const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();

try {
  await page.goto(process.argv[3]);
  if (visit.Dashboard) await press('Sign in with');
  if (process.argv[3].includes('user_code=')) await press('Continue');
  await page.locator('[name=login]').fill(visit.Email);
  await page.locator('[name=password]').fill('any');
  await press('Sign-in');
  await press('Continue');

  if (visit.Dashboard) {
    await see('Sign out');
    await see(visit.Text);
    // The server rejects this token like an expired one, so the page has to renew it.
    await page.evaluate(() => sessionStorage.setItem('radial.token', 'expired'));
    await page.reload();
    await page.locator('.principal').waitFor();
    await see(visit.Text);
  } else {
    await see(/return to the terminal|Sign-in Success/);
  }
} finally {
  console.log(await page.locator('body').innerText());
  await browser.close();
}
