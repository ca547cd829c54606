import { request, type APIRequestContext, type Page } from '@playwright/test';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from './fixtures.ts';
import { BIN, type Stack } from './stack.ts';

/** A second control plane on the stack's cluster, with TLS and roles. Its users are ServiceAccounts of one namespace. */
export class ControlPlane {
  url = '';
  /** Sends requests as root. */
  api!: APIRequestContext;
  readonly dir = mkdtempSync(join(tmpdir(), 'radial-plane-'));
  private readonly programs: ChildProcess[] = [];
  private output = '';

  constructor(
    private readonly stack: Stack,
    private readonly namespace: string,
    private readonly env: Record<string, string> = {},
  ) {}

  /** Starts the server. After kill, it gets the same address and data. */
  async start() {
    await this.stack.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.namespace } }));
    const ready = join(this.dir, 'url');
    rmSync(ready, { force: true });
    const listen = `--listen=${this.url ? new URL(this.url).host : '127.0.0.1:0'}`;
    const files = ['--store', join(this.dir, 'radial.db'), '--tls-self-made', this.dir, '--ready-file', ready];
    const server = this.run('radial-server', listen, `--roots=${this.principal('root')}`, ...files);
    const extraHTTPHeaders = { Authorization: `Bearer ${await this.token('root')}` };
    await expect.poll(() => existsSync(ready) || server.exitCode !== null).toBe(true);
    expect(server.exitCode, this.output).toBeNull();
    this.url = readFileSync(ready, 'utf8').trim();
    this.api = await request.newContext({ baseURL: this.url, ignoreHTTPSErrors: true, extraHTTPHeaders });
  }

  /** Runs a program against the stack's cluster until the control plane stops. */
  run(program: string, ...args: string[]): ChildProcess {
    const kubeconfig = ['--kubeconfig', join(this.stack.dir, 'kubeconfig')];
    const child = spawn(join(BIN, program), [...kubeconfig, ...args], { env: { ...this.stack.env, ...this.env } });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (this.output += text));
    this.programs.push(child);
    return child;
  }

  async kill() {
    await this.api?.dispose();
    const running = this.programs.splice(0).filter((child) => child.exitCode === null);
    await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  }

  async stop() {
    await this.kill();
    rmSync(this.dir, { recursive: true });
  }

  principal(account: string): string {
    return `serviceAccount:${this.namespace}/${account}`;
  }

  /** Sends a request as root, and returns the body of its successful response. */
  async send(method: string, path: string, data?: unknown, apiVersion = '2023-10-01-preview') {
    const response = await this.api.fetch(path, { method, data, params: { 'api-version': apiVersion } });
    if (!response.ok()) throw new Error(`${method} ${path}: ${response.status()} ${await response.text()}`);
    return response.json();
  }

  async signIn(page: Page, account: string, query = '') {
    await page.goto(`${this.url}/dashboard/${query}`);
    await page.getByLabel('Token').fill(await this.token(account));
    await page.getByRole('button', { name: 'Sign in' }).click();
    await expect(page.getByText(this.principal(account), { exact: true })).toBeVisible();
  }

  async token(name: string): Promise<string> {
    const metadata = { name, namespace: this.namespace };
    await this.stack.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ServiceAccount', metadata }));
    return (await this.stack.kubectl('-n', this.namespace, 'create', 'token', name, '--audience', 'radial')).trim();
  }
}
