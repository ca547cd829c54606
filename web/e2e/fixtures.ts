import { test as base, expect, type Page } from '@playwright/test';
import axe from 'axe-core';
import { Stack } from './stack.ts';

export { expect };

/**
 * Every test runs against the built programs, and fails if the page throws, violates its content security policy,
 * sends a request to another host, or asks for secrets.
 */
export const test = base.extend<{ guard: void }, { stack: Stack }>({
  stack: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use) => {
      const stack = await Stack.start();
      await use(stack);
      await stack.stop();
    },
    { scope: 'worker', timeout: 180_000 },
  ],
  baseURL: async ({ stack }, use) => use(`${stack.url}/dashboard/`),
  guard: [
    async ({ context }, use) => {
      const problems: string[] = [];
      context.on('weberror', (error) => problems.push(String(error.error().stack)));
      context.on('console', (message) => {
        if (/Content Security Policy/i.test(message.text())) problems.push(message.text());
      });
      context.on('request', (request) => {
        const url = new URL(request.url());
        const outside = url.protocol.startsWith('http') && url.hostname !== '127.0.0.1';
        if (outside || /listSecrets|SecureValues/i.test(url.pathname)) problems.push(`request to ${url}`);
      });
      await use();
      expect(problems).toEqual([]);
    },
    { auto: true },
  ],
});

/** Checks the current view with axe in both themes and at two widths, and that the page does not scroll sideways. */
export async function expectAccessible(page: Page) {
  const original = page.viewportSize()!;
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['light', 1400],
    ['dark', 1400],
    ['dark', 390],
    ['light', 390],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    const findings = await page.evaluate(async () => {
      const { violations } = await (window as unknown as { axe: typeof axe }).axe.run({ resultTypes: ['violations'] });
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      const found = serious.flatMap(({ id, nodes }) => nodes.map((n) => `${id}: ${n.html} ${n.failureSummary}`));
      return document.documentElement.scrollWidth > innerWidth ? [...found, 'the page scrolls sideways'] : found;
    });
    expect(findings, `${colorScheme} theme, ${width} pixels wide`).toEqual([]);
  }
  await page.setViewportSize(original);
}
