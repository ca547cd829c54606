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
  await expect(page.getByText('The operation has succeeded.')).toBeVisible();
  await expect(row).toHaveCount(0);
  expect(await volumes()).toBe(before);

  await stack.radial('resource', 'delete', ...cache, '--yes');
  await row.getByRole('button', { name: 'Purge' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Purge' }).click();
  await expect(row).toHaveCount(0);
});

test('an undeletion whose recipe fails says why', async ({ page, stack }) => {
  const cache = ['Radius.Data/redisCaches', 'contested'];
  const host = await stack.radial('resource', 'create', ...cache, '-e', 'default', '-o', 'jsonpath={.properties.host}');
  const [set] = host.split('.');
  // The recipe's next run conflicts with this change of its StatefulSet.
  const spec = { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
  await stack.kubectl('patch', `statefulset/${set}`, '-p', JSON.stringify({ spec }));
  await stack.kubectl('delete', `pvc/data-${set}-0`);

  await page.goto('?page=recovery');
  const row = page.getByRole('row', { name: /contested/ });
  await row.getByRole('button', { name: 'Bring back' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Bring back' }).click();
  await expect(page.getByRole('alert')).toContainText(/has not succeeded: .*another client has changed/);
  await stack.radial('resource', 'delete', ...cache, '--yes', '--purge');
});
