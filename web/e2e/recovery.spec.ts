import { expect, expectAccessible, test } from './fixtures.ts';

test('a deleted database appears by itself, comes back with its volume, and can be purged', async ({ page, stack }) => {
  const cache = ['Radius.Data/redisCaches', 'precious'];
  const volumes = () => stack.kubectl('get', 'pvc', '-A', '-o=jsonpath={..volumeName}');
  await stack.radial('resource', 'create', ...cache, '-e', 'default');
  const before = await volumes();
  await page.goto('?page=recovery');
  await stack.radial('resource', 'delete', ...cache, '--yes');

  const row = page.getByRole('row', { name: /precious/ });
  await expect(row).toContainText('Gi');
  await expectAccessible(page);
  await row.getByRole('button', { name: 'Bring back' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Bring back' }).click();
  await expect(page.getByText(/has volume .* again/)).toBeVisible();
  await expect(row).toHaveCount(0);
  expect(await volumes()).toBe(before);

  await stack.radial('resource', 'delete', ...cache, '--yes');
  await row.getByRole('button', { name: 'Purge' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Purge' }).click();
  await expect(row).toHaveCount(0);
});
