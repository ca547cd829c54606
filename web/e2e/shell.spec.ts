import { expect, expectAccessible, test } from './fixtures.ts';

test('the chosen theme is remembered', async ({ page }) => {
  await page.goto('');
  await page.getByLabel('Theme').selectOption('dark');
  await page.reload();
  await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
});

test('on a narrow screen, the link to every page is in view', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await page.goto('');
  const links = page.getByRole('navigation', { name: 'Pages' }).getByRole('link');
  await expect(links.last()).toBeVisible();
  for (const link of await links.all()) await expect(link).toBeInViewport({ ratio: 0.99 });
});

test('the pages are grouped by who needs them, and the open one always has a tab', async ({ page }) => {
  await page.goto('?page=drift');
  const operations = page.getByRole('navigation', { name: 'Pages' }).getByRole('group', { name: 'Operations' });
  await expect(operations.getByRole('link', { name: 'Drift' })).toBeVisible();
});

test('the shortcuts are listed', async ({ page }) => {
  await page.goto('');
  await expect(page.getByRole('navigation', { name: 'Pages' })).toBeVisible();
  await page.keyboard.press('?');
  await expect(page.getByRole('dialog', { name: 'Keyboard shortcuts' })).toBeVisible();
  await expectAccessible(page);
});
