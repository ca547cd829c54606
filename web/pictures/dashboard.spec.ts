import { join } from 'node:path';
import { expect } from '../e2e/fixtures.ts';
import { applicationOf, box, expectFinalLayout, test } from '../e2e/picture.ts';
import { ROOT } from '../e2e/stack.ts';
import { partsOf } from '../e2e/views.ts';

const recipe = (name: string, type: string) =>
  `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: ${name}, namespace: shop}, spec: {type: Radius.Data/${type}}}`;

const deployment = (name: string, ...recipes: string[]) =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}, namespace: shop,
    annotations: {${recipes.map((r) => `radapp.io/connection-${r}: ${r}`).join(', ')}}},
    spec: {selector: {matchLabels: {app: ${name}}}, template: {metadata: {labels: {app: ${name}}},
    spec: {containers: [{name: app, image: example.com/${name}:1.4}]}}}}`;

test('an application whose worker crashes', async ({ page, stack }) => {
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
  for (const name of ['web', 'api', 'worker']) await stack.radial('wait', `deployment/${name}`, '-n', 'shop');
  await stack.kubectl('annotate', 'pods', '-n', 'shop', '-l', 'app=worker', 'fakenode/fate=crash');
  await page.goto(`?page=applications&id=${await applicationOf(stack, 'shop')}`);
  await box(page, 'worker, Deployment').click();
  await expect(partsOf(page).panel).toContainText('keeps crashing');
  await expect(box(page, 'worker, Deployment')).toContainText('Failed');
  await expectFinalLayout(page);
  await page.getByRole('button', { name: 'Fit', exact: true }).click();
  await page.mouse.move(0, 0);
  await page.screenshot({ path: join(ROOT, 'docs/images/dashboard.png'), animations: 'disabled' });
});
