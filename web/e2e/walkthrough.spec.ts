import { expect, expectAccessible, test } from './fixtures.ts';
import { partsOf, recordResponses } from './views.ts';

test('one open page follows the walkthrough from the first annotation to the uninstall', async ({ page, stack }) => {
  test.slow();
  const namespace = `walk-${Date.now().toString(36)}`;
  const kubectl = (...args: string[]) => stack.kubectl('-n', namespace, ...args);
  const chart = (version: string) =>
    stack.helm('-n', namespace, 'upgrade', '--install', 'demo', `examples/demo/${version}`);
  const { panel, state, section, node, open } = partsOf(page);
  const application = page.getByRole('row').filter({ has: page.getByRole('rowheader', { name: namespace }) });
  const responses = await recordResponses(page);
  let loads = 0;
  page.on('load', () => loads++);
  let password = '';

  await test.step('a chart without Radial is not shown', async () => {
    await page.goto(`?page=applications&text=${namespace}`);
    await stack.kubectl('create', 'namespace', namespace);
    await kubectl('create', 'secret', 'generic', 'redis-secret', '--from-literal=url=redis://redis.example.com:6379');
    await chart('1-before');
    await kubectl('rollout', 'status', 'deployment', 'demo');
    await expect(page.getByText('Loading…')).toBeHidden();
    await expect(application).toBeHidden();
  });

  await test.step('the annotation adds the application and its workload', async () => {
    await chart('2-enabled');
    await expect(application).toContainText('Ready');
    await expect(application.getByRole('list', { name: 'Versions' }).getByRole('listitem')).toHaveText([/^demo \S/]);
    await expectAccessible(page);
    await application.getByRole('link', { name: namespace, exact: true }).click();
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(namespace);
    await expect(node('/containers/demo')).toContainText('Ready');
  });

  await test.step('the Recipe adds Redis with its objects', async () => {
    await chart('3-recipe');
    await expect(node('/redisCaches/db')).toContainText('Ready');
    await node('/redisCaches/db').click();
    await expect(section('Objects')).toContainText('StatefulSet');
    await expect(section('Operations').getByRole('log')).toContainText('StatefulSet');
    await expect(section('Properties')).toContainText('host');
    await expect(section('Database')).toContainText(/Redis \d/);
    await expect(section('Deletion')).toContainText(`kubectl delete recipe db --namespace ${namespace}`);
    await expect(panel.getByRole('button', { name: 'Delete', exact: true })).toBeHidden();
    await kubectl('wait', 'recipe', 'db', '--for=condition=Ready');
    const url = atob(await kubectl('get', 'secret', 'redis-secret', '-o', 'jsonpath={.data.url}'));
    password = new URL(url).password;
    expect(password.length).toBeGreaterThan(8);
    expect(await page.content()).not.toContain(password);
  });

  await test.step('the connection joins the workload to Redis', async () => {
    await chart('4-connection');
    await section('Clients').getByRole('link', { name: 'demo' }).click();
    await expect(panel.getByRole('heading', { level: 2 })).toHaveText('demo');
    await expect(section('Uses')).toContainText('connection redis');
    await expect(state).toContainText('Ready');
    await expect(section('Events')).toContainText('Deployment/demo');
    await expectAccessible(page);
  });

  await test.step('every node can be opened, and none shows the password', async () => {
    await page.getByRole('link', { name: 'List', exact: true }).click();
    const links = page.getByRole('table', { name: 'Nodes' }).locator('[data-node-id]');
    await expect(node('/redisCaches/db')).toBeVisible();
    for (const link of await links.all()) {
      await link.click();
      await expect(panel.getByRole('heading', { level: 2 })).toHaveText(await link.innerText());
      await expect(panel.getByText(/^Loading/)).toHaveCount(0);
      await expect(panel.getByRole('alert')).toHaveCount(0);
      expect(await page.content()).not.toContain(password);
    }
  });

  await test.step('the variables, the endpoints, the history and the YAML of every object lack the password', async () => {
    await open('Variables', 'Views of the application');
    await expect(page.getByRole('row', { name: 'demo' })).toContainText('CONNECTION_REDIS_PASSWORD');
    await expectAccessible(page);
    await open('Endpoints', 'Views of the application');
    await expect(page.getByRole('row', { name: /^db/ })).toContainText(`.${namespace}.svc:6379`);
    await expect(page.getByRole('row', { name: /^demo/ })).toContainText('port-forward deployment/demo 3000');
    await expectAccessible(page);
    await open('History', 'Views of the application');
    await page.getByRole('button', { name: /Create db.*by helm, through Recipe/ }).click();
    await expect(page.getByRole('log')).toContainText('StatefulSet');
    await expectAccessible(page);
    await open('YAML', 'Views of the application');
    const objects = page.getByLabel('Object', { exact: true });
    await expect(objects).toContainText('StatefulSet');
    for (const label of await objects.getByRole('option').allTextContents()) {
      await objects.selectOption({ label });
      const refusal = page.getByText('You may not read this object');
      await expect(
        label.startsWith('Secret') ? refusal : page.getByRole('group', { name: `YAML of ${label}` }),
      ).toBeVisible();
      expect(await page.content()).not.toContain(password);
    }
    await open('Picture', 'Views of the application');
    await node('/containers/demo').click();
  });

  await test.step('the uninstall removes everything', async () => {
    await stack.helm('-n', namespace, 'uninstall', 'demo');
    await expect(state).toHaveText('demo has been deleted.');
    await expect(page.getByText('This application does not exist')).toBeVisible();
    await open('Applications');
    await expect(page.getByRole('heading', { name: 'Applications', exact: true })).toBeVisible();
    await expect(application).toBeHidden();
  });

  expect(loads).toBe(1);
  // The recording has both the stream and the resource in it, so it would also have the password.
  expect(responses()).toMatch(/"synced":true[^]*"provisioningState"/);
  for (const form of [password, btoa(password)]) expect(responses().includes(form)).toBe(false);
});
