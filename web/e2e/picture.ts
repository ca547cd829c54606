import type { Locator, Page } from '@playwright/test';
import { Client } from '../src/api/client.ts';
import type { TopologyEvent } from '../src/api/types.gen.ts';
import { test as base, expect } from './fixtures.ts';
import { Host } from './host.ts';
import type { Stack } from './stack.ts';

/** Adds a proxy to the stack, with which a test can serve a generated topology. */
export const test = base.extend<{ host: Host }>({
  host: async ({ stack }, use) => {
    const host = await Host.start(stack.url);
    await use(host);
    host.stop();
  },
});

/** Finds the box of a node or a fold by the start of its tooltip, which is "NAME, KIND, HEALTH". */
export function box(page: Page, start: string): Locator {
  return page.getByRole('application', { name: 'Graph' }).locator(`[title^=${JSON.stringify(start)}]`);
}

/** Waits until the layout engine has arranged the picture. It fails if the engine does. */
export async function expectFinalLayout(page: Page) {
  await expect(page.locator('[data-layout]')).toHaveAttribute('data-layout', 'final');
}

/** Installs the last step of the README's walkthrough: a Deployment with a connection to a Recipe. */
export async function installWalkthrough(stack: Stack, namespace: string) {
  await stack.helm('upgrade', '--install', 'demo', 'examples/demo/4-connection', '-n', namespace, '--create-namespace');
}

/** Returns the id of the application of the walkthrough's Deployment, once Radial has adopted it. */
export async function applicationOf(stack: Stack, namespace: string): Promise<string> {
  const client = new Client(stack.url, (url, init) => fetch(url, init));
  const done = new AbortController();
  try {
    for await (const { nodes } of client.stream<TopologyEvent>('/watch/topology', { signal: done.signal })) {
      const workload = nodes?.find((n) => n.namespace === namespace && n.layer === 'workload' && n.application);
      if (workload) return workload.application!;
    }
    throw new Error(`The topology stream ended before it had a workload in ${namespace}.`);
  } finally {
    done.abort();
  }
}

/** Sets the behaviour of the simulated pods of the walkthrough's Deployment. */
export async function setFate(stack: Stack, namespace: string, fate: string) {
  await stack.kubectl('-n', namespace, 'annotate', '--overwrite', 'pods', '-l', 'app=demo', `fakenode/fate=${fate}`);
}
