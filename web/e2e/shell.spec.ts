import { expect, expectAccessible, test } from './fixtures.ts';

test('the chosen theme is remembered', async ({ page }) => {
  await page.goto('');
  await page.getByLabel('Theme').selectOption('dark');
  await page.reload();
  await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
});

test('the shortcuts are listed', async ({ page }) => {
  await page.goto('');
  await expect(page.getByRole('navigation', { name: 'Pages' })).toBeVisible();
  await page.keyboard.press('?');
  await expect(page.getByRole('dialog', { name: 'Keyboard shortcuts' })).toBeVisible();
  await expectAccessible(page);
});
