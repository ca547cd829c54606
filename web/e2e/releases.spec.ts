import { expect, test } from './fixtures.ts';
import { applicationOf } from './picture.ts';
import { partsOf } from './views.ts';

const NAMESPACE = 'ledger';

test.beforeAll(async ({ stack }) => {
  const kubectl = (...args: string[]) => stack.kubectl('-n', NAMESPACE, ...args);
  await stack.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: ${NAMESPACE}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: journal, namespace: ${NAMESPACE}, annotations: {radapp.io/enabled: "true"}},
  spec: {selector: {matchLabels: {app: journal}}, template: {
    metadata: {labels: {app: journal}, annotations: {kubectl.kubernetes.io/default-container: main}},
    spec: {containers: [{name: proxy, image: "envoy:1.30"}, {name: main, image: "example.com/journal:7.41"}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: journal, namespace: ${NAMESPACE}}, spec: {selector: {app: journal}, ports: [{port: 80}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: journal, namespace: ${NAMESPACE}}, spec: {rules: [
  {host: books.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: journal, port: {number: 80}}}}]}}]}}`);
  await stack.radial('wait', 'statefulset/journal', '-n', NAMESPACE);
  await kubectl('set', 'env', 'statefulset/journal', '-c', 'main', 'MODE=hunter2');
  await kubectl('rollout', 'status', 'statefulset/journal');
});

test.afterAll(({ stack }) => stack.kubectl('delete', 'statefulset,service,ingress', '--all', '-n', NAMESPACE));

test("a StatefulSet has its main container's version, and its releases in the history", async ({ page, stack }) => {
  await page.goto(`?page=applications&id=${await applicationOf(stack, NAMESPACE)}&tab=history`);
  await expect(page.getByRole('list', { name: 'Versions' })).toHaveText('journal 7.41');
  await expect(page.getByRole('region', { name: 'History' })).toContainText(/Variables added:\s+MODE/);
  expect(await page.content()).not.toContain('hunter2');
  expect(await stack.radial('show', 'statefulset/journal', '-n', NAMESPACE)).toContain('variables added: MODE');
});

test('the search finds a host, a version and two words, also with an Enter that comes before the nodes', async ({
  page,
}) => {
  for (const text of ['books.example.com', '7.41', 'journal default']) {
    const { promise: typed, resolve } = Promise.withResolvers<void>();
    await page.route('**/watch/topology*', (route) => typed.then(() => route.continue()));
    await page.goto('?page=types');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByLabel('Search everything').fill(text);
    await page.keyboard.press('Enter');
    resolve();
    await expect(partsOf(page).panel.getByRole('heading', { level: 2 }), text).toHaveText('journal');
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
});
