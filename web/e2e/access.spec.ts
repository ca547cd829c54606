import type { Page } from '@playwright/test';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, expectAccessible, test } from './fixtures.ts';
import { BIN, type Stack } from './stack.ts';

const PLANE = '/planes/radius/local';
const idIn = (group: string) => `${PLANE}/resourceGroups/${group}/providers/Applications.Core/extenders/${group}-db`;

/** Starts a program, and resolves once its output matches a pattern. */
function start(stack: Stack, program: string, args: string[], ready: RegExp): Promise<[ChildProcess, string]> {
  const child = spawn(join(BIN, program), args, { env: stack.env });
  let output = '';
  return new Promise((resolve, reject) => {
    const read = (text: Buffer) => {
      const match = ready.exec((output += text));
      if (match) resolve([child, match[1]!]);
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
    child.on('exit', () => reject(new Error(`${program} has exited: ${output}`)));
  });
}

async function stop(child: ChildProcess, signal: NodeJS.Signals) {
  const exited = once(child, 'exit');
  child.kill(signal);
  return (await exited)[0];
}

/** A second control plane on the stack's cluster, with TLS, authentication and roles. */
class SecureServer {
  readonly dir = mkdtempSync(join(tmpdir(), 'radial-secure-'));
  url = 'https://127.0.0.1:0';
  process!: ChildProcess;

  constructor(private readonly stack: Stack) {}

  async start() {
    const args = [
      ...['--listen', new URL(this.url).host, '--store', join(this.dir, 'radial.db'), '--tls-self-made', this.dir],
      ...['--kubeconfig', join(this.stack.dir, 'kubeconfig'), '--roots', 'serviceAccount:access/root'],
    ];
    [this.process, this.url] = await start(this.stack, 'radial-server', args, /is ready.*(https:\/\/[\d.:]+)/);
  }

  async token(account: string) {
    return (await this.stack.kubectl('-n', 'access', 'create', 'token', account, '--audience', 'radial')).trim();
  }
}

test.describe.configure({ mode: 'serial' });
test.use({ ignoreHTTPSErrors: true });

let server: SecureServer;
let put: (id: string, properties?: object) => Promise<void>;

test.beforeAll(async ({ stack, playwright }) => {
  const accounts = ['root', 'reader', 'contributor', 'nobody'].map((name) => ({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name, namespace: 'access' },
  }));
  const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'access' } }, ...accounts];
  await stack.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  server = new SecureServer(stack);
  await server.start();
  const extraHTTPHeaders = { Authorization: `Bearer ${await server.token('root')}` };
  put = async (id, properties) => {
    const api = await playwright.request.newContext({ ignoreHTTPSErrors: true, extraHTTPHeaders });
    await expect(await api.put(`${server.url}${id}?api-version=2023-10-01-preview`, { data: { properties } })).toBeOK();
    await api.dispose();
  };
  for (const group of ['shop', 'bank']) {
    await put(`${PLANE}/resourceGroups/${group}`);
    await putDatabase(group, idIn(group));
  }
  for (const role of ['Reader', 'Contributor']) {
    const principal = { kind: 'serviceAccount', name: `access/${role.toLowerCase()}` };
    await put(`${PLANE}/resourceGroups/shop/providers/System.Authorization/roleAssignments/${role}`, {
      principal,
      role,
    });
  }
});

test.afterAll(async () => {
  await stop(server.process, 'SIGTERM');
  rmSync(server.dir, { recursive: true });
});

async function putDatabase(group: string, id: string) {
  const environment = `${PLANE}/resourceGroups/${group}/providers/Applications.Core/environments/${group}`;
  await put(environment, { compute: { kind: 'kubernetes', namespace: 'access' } });
  await put(id, { environment, resourceProvisioning: 'manual' });
}

async function signIn(page: Page, account: string, query = '') {
  await page.goto(`${server.url}/dashboard/${query}`);
  await page.getByLabel('Token').fill(await server.token(account));
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByText(`serviceAccount:access/${account}`, { exact: true })).toBeVisible();
}

const node = (page: Page, id: string) => page.locator(`[data-node-id="${id}" i]`);

test('a bad token is rejected, and signing out leaves no data', async ({ page }) => {
  await page.goto(`${server.url}/dashboard`);
  await page.getByLabel('Token').fill('not-a-token');
  await expectAccessible(page);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByRole('button', { name: 'Sign out' })).toBeVisible();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();

  await signIn(page, 'root');
  await expect(node(page, idIn('bank'))).toBeVisible();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
  expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
});

test('a Reader sees one group, and is told what else needs a role', async ({ page }) => {
  await signIn(page, 'reader', `?node=${idIn('shop')}`);
  await expect(node(page, idIn('shop'))).toBeVisible();
  expect(await page.content()).not.toContain('bank');
  const remove = page.getByRole('button', { name: 'Delete' });
  await expect(remove).toHaveAccessibleDescription(/Contributor/);
  await expect(remove).toBeDisabled();
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Clusters' }).click();
  await expect(page.getByText('You do not have permission')).toBeVisible();
});

test('a user without a role is told so, and sees the graph once they have one', async ({ page }) => {
  await signIn(page, 'nobody');
  await expect(page.getByText('You do not have permission')).toBeVisible();
  await put(`${PLANE}/resourceGroups/bank/providers/System.Authorization/roleAssignments/late`, {
    principal: { kind: 'serviceAccount', name: 'access/nobody' },
    role: 'Reader',
  });
  await expect(node(page, idIn('bank'))).toBeVisible();
  await expect(page.getByText('You do not have permission')).toBeHidden();
});

test('radial dashboard signs the page in without giving it the token', async ({ page, stack }) => {
  const id = idIn('shop') + '-old';
  await putDatabase('shop', id);
  const [token, tokenFile] = [await server.token('contributor'), join(server.dir, 'token')];
  writeFileSync(tokenFile, token);
  const trust = ['--ca-file', join(server.dir, 'ca.crt'), '--token-file', tokenFile];
  await stack.radial('login', server.url, '--name', 'secure', ...trust);
  const [proxy, url] = await start(stack, 'radial', ['dashboard', '--context=secure', '--no-browser'], /(http:\S+)\n/);
  try {
    await page.goto(url);
    await node(page, id).click();
    expect(page.url()).not.toContain('key=');
    expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage]))).not.toContain(token);
    await page.getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await expect(node(page, id)).toBeHidden();
  } finally {
    expect(await stop(proxy, 'SIGINT')).toBe(0);
  }
});

test('a lost connection is reported and heals', async ({ page }) => {
  await signIn(page, 'reader');
  await expect(node(page, idIn('shop'))).toBeVisible();
  await stop(server.process, 'SIGKILL');
  const notice = page.getByText('The connection to the server is lost');
  await expect(notice).toBeVisible();
  await expect(node(page, idIn('shop'))).toBeVisible();

  await server.start();
  await putDatabase('shop', idIn('shop') + '-new');
  await expect(node(page, idIn('shop') + '-new')).toBeVisible();
  await expect(notice).toBeHidden();
});
