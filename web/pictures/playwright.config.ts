import { defineConfig } from '@playwright/test';
import tests from '../playwright.config.ts';

// A narrow window at twice the resolution keeps the text legible where a page shows the picture smaller.
export default defineConfig(tests, {
  testDir: '.',
  outputDir: '../test-results',
  use: { viewport: { width: 1240, height: 640 }, deviceScaleFactor: 2, colorScheme: 'light' },
});
