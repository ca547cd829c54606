import { join } from 'node:path';
import { expect } from '../e2e/fixtures.ts';
import { applicationOf, box, expectFinalLayout, test } from '../e2e/picture.ts';
import { ROOT } from '../e2e/stack.ts';
import { partsOf } from '../e2e/views.ts';

const recipe = (name: string, type: string, parameters = '') =>
  `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: ${name}, namespace: shop},
    spec: {type: Radius.Data/${type}, parameters: {${parameters}}}}`;

const deployment = (name: string, ...recipes: string[]) =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}, namespace: shop,
    annotations: {${recipes.map((r) => `radapp.io/connection-${r}: ${r}`).join(', ')}}},
    spec: {selector: {matchLabels: {app: ${name}}}, template: {metadata: {labels: {app: ${name}}},
    spec: {containers: [{name: app, image: example.com/${name}:1.4}]}}}}`;

test('an application whose rollout is held', async ({ page, stack }) => {
  await stack.kubectl('create', 'namespace', 'shop');
  const objects = [
    recipe('cache', 'redisCaches'),
    recipe('orders', 'postgreSqlDatabases'),
    recipe('reports', 'mongoDatabases'),
    deployment('web', 'cache'),
    deployment('api', 'cache', 'orders'),
    deployment('worker', 'orders', 'reports'),
  ];
  await stack.apply(objects.join('\n---\n'));
  await stack.kubectl('-n', 'shop', 'expose', 'deployment', 'web', '--port=80');
  await stack.kubectl('-n', 'shop', 'create', 'ingress', 'web', '--rule=shop.example.com/*=web:80');
  await stack.kubectl('-n', 'shop', 'expose', 'deployment', 'api', '--port=80');
  await stack.kubectl('-n', 'shop', 'set', 'env', 'deployment/web', 'API_URL=http://api');
  for (const name of ['web', 'api', 'worker']) await stack.radial('wait', `deployment/${name}`, '-n', 'shop');
  await stack.apply(recipe('queue', 'redisCaches', 'size: XL'));
  await stack.apply(deployment('worker', 'orders', 'reports', 'queue').replace(':1.4', ':1.5'));
  await expect(stack.radial('wait', 'deployment/worker', '-n', 'shop')).rejects.toThrow('must be one of');
  await page.goto(`?page=applications&id=${await applicationOf(stack, 'shop')}`);
  await box(page, 'worker, Deployment').click();
  await expect(partsOf(page).panel).toContainText('must be one of');
  await expect(partsOf(page).panel).toContainText('held');
  await expect(box(page, 'shop.example.com, Ingress')).toBeVisible();
  await expect(page.locator('.graph-card.needed[data-health=Failed]')).toContainText('queue');
  await expectFinalLayout(page);
  await page.getByRole('button', { name: 'Fit', exact: true }).click();
  await page.mouse.move(0, 0);
  await page.screenshot({ path: join(ROOT, 'docs/images/dashboard.png'), animations: 'disabled' });

  // The next scene waits until no rollout is under way.
  await stack.apply(deployment('worker', 'orders', 'reports'));
});

test('two environments with drift and a plan that waits', async ({ page, stack }) => {
  const file = 'examples/staging-and-production/shop.bicep';
  const apply = (environment: string, tag: string, ...flags: string[]) =>
    stack.radial('stack', 'apply', 'shop', '-f', file, '-e', environment, `-p=tag=${tag}`, ...flags);
  await stack.radial('env', 'create', 'staging', 'production', '--from', 'default');
  await Promise.all([apply('staging', '1.6'), apply('production', '1.5')]);
  await stack.radial('env', 'update', 'production', '--approval', 'All');
  await expect(apply('production', '1.6', '--timeout=5s')).rejects.toThrow('approval');
  await stack.kubectl(
    '-n',
    'staging',
    'set',
    'image',
    'deployment/api',
    'api=registry.example.com/shop/api:1.6-hotfix',
  );
  await page.setViewportSize({ width: 1240, height: 700 });
  await page.goto('');
  await expect(page.getByRole('link', { name: 'Plan waits', exact: true })).toBeVisible();
  await expect(page.getByRole('row', { name: 'Drifted' })).toContainText('1.6-hotfix');
  await expect(page.getByText('→')).toBeHidden();
  await page.screenshot({ path: join(ROOT, 'docs/images/applications.png'), animations: 'disabled' });
});
