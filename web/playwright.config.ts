import { execSync } from 'node:child_process';
import { defineConfig } from '@playwright/test';

const chromium =
  process.env.CHROMIUM ?? execSync('command -v chromium || command -v chromium-browser').toString().trim();

export default defineConfig({
  testDir: 'e2e',
  // The tests share one cluster. Their timeouts only stop a hung test.
  workers: 1,
  timeout: 180_000,
  expect: { timeout: 60_000 },
  forbidOnly: Boolean(process.env.CI),
  reporter: 'list',
  use: {
    viewport: { width: 1400, height: 900 },
    screenshot: 'only-on-failure',
    launchOptions: { executablePath: chromium, args: ['--disable-quic'] },
  },
});
