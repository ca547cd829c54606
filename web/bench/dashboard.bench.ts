// These benchmarks print times and frame rates, which depend on the machine and have no goals. If BENCH_FIGURES names a
// file, they also append the figures to it as lines of JSON, which test/bench reads.
import type { Page } from '@playwright/test';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { compressedSize } from '../build/brotli.ts';
import { expect } from '../e2e/fixtures.ts';
import { applicationOf, box, expectFinalLayout, installWalkthrough, test } from '../e2e/picture.ts';
import { ROOT } from '../e2e/stack.ts';
import { installation, tangle } from '../src/graph/samples.ts';

function report(name: string, value: number, unit: string) {
  console.log(`${name.padEnd(66)} ${value.toFixed(1).padStart(8)} ${unit}`);
  const file = process.env.BENCH_FIGURES;
  if (file) appendFileSync(file, JSON.stringify({ name, value, unit }) + '\n');
}

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;

/**
 * Runs in the page. It returns the time since the start of the navigation at which a frame with the element has been
 * painted. If `click` is given, it clicks that element first, and returns the time since then.
 */
function painted({ selector, click }: { selector: string; click?: string }): Promise<number> {
  const start = click ? performance.now() : 0;
  if (click) document.querySelector<HTMLElement>(click)!.click();
  return new Promise((resolve) => {
    const check = () => {
      if (document.querySelector(selector)) setTimeout(() => resolve(performance.now() - start));
      else requestAnimationFrame(check);
    };
    requestAnimationFrame(check);
  });
}

async function load(page: Page, url: string, selector: string): Promise<number> {
  await page.goto(url, { waitUntil: 'commit' });
  return page.evaluate(painted, { selector });
}

/** Runs in the page. It drags the picture by 12 pixels in each frame for three seconds, and returns the frame rate. */
async function panRate(): Promise<number> {
  const pane = document.querySelector('.svelte-flow__pane')!;
  const viewport = document.querySelector<HTMLElement>('.svelte-flow__viewport')!;
  const send = (type: string, angle: number) => {
    const at = { clientX: 700 + 400 * Math.cos(angle), clientY: 450 + 400 * Math.sin(angle) };
    pane.dispatchEvent(new MouseEvent(type, { ...at, bubbles: true, view: window, buttons: 1 }));
  };
  send('mousedown', 0);
  const start = performance.now();
  const shown = new Set<string>();
  for (let frame = 1; performance.now() - start < 3000; frame++) {
    send('mousemove', (frame * 12) / 400);
    await new Promise(requestAnimationFrame);
    shown.add(viewport.style.transform);
  }
  const seconds = (performance.now() - start) / 1000;
  send('mousemove', 0);
  send('mouseup', 0);
  return shown.size / seconds;
}

test('size', () => {
  const size = compressedSize(join(ROOT, 'internal/controlplane/view/dashboard/dist'));
  report('dashboard: all files, compressed', size / 1000, 'kB');
});

test('walkthrough', async ({ browser, page, stack }) => {
  await installWalkthrough(stack, 'bench');
  const url = `${stack.url}/dashboard/?application=${await applicationOf(stack, 'bench')}`;
  await page.goto(url);
  const workload = box(page, 'demo, Deployment');
  await expect(workload).toContainText('Ready');
  await expectFinalLayout(page);

  const [first, final]: [number[], number[]] = [[], []];
  for (let i = 0; i < 5; i++) {
    const cold = await browser.newPage();
    first.push(await load(cold, url, '[data-layer=workload] [data-node-id]'));
    final.push(await cold.evaluate(painted, { selector: '[data-layout=final]' }));
    await cold.close();
  }
  report('dashboard: first paint of the walkthrough, empty cache', median(first), 'ms');
  report('dashboard: final layout of the walkthrough, empty cache', median(final), 'ms');

  const delays: number[] = [];
  for (let replicas = 2; replicas <= 8; replicas++) {
    const selector = `[data-layer=workload] [title*="/${replicas} "]`;
    const shown = page.evaluate(painted, { selector }).then(() => performance.now());
    const start = performance.now();
    await stack.kubectl('-n', 'bench', 'scale', 'deployment/demo', `--replicas=${replicas}`);
    delays.push((await shown) - start);
  }
  report('dashboard: from the start of kubectl scale to the screen', median(delays), 'ms');
  await stack.helm('uninstall', 'demo', '-n', 'bench');
});

test('first page', async ({ browser, host }) => {
  // These are the nodes of the summary that the page asks the server for.
  const summary = installation(4100).filter((n) => !['recipe', 'object'].includes(n.layer) || n.health !== 'Ready');
  host.serveTopology(summary);
  const times: number[] = [];
  for (let i = 0; i < 5; i++) {
    const cold = await browser.newPage();
    times.push(await load(cold, `${host.url}/dashboard/`, 'tbody tr'));
    await cold.close();
  }
  report('dashboard: first paint of 300 applications, empty cache', median(times), 'ms');
});

test('folding', async ({ page, host }) => {
  host.serveTopology(installation(10_000));
  report(
    'dashboard: first paint of 10,000 folded nodes',
    await load(page, `${host.url}/dashboard/?page=graph`, '[data-fold]'),
    'ms',
  );
  await expectFinalLayout(page);
  const steps: number[] = [];
  for (const key of ['object', 'object.0', 'object.0.0', 'workload', 'workload.0', 'workload.0.0']) {
    const click = `[data-fold="${key}"]`;
    steps.push(await page.evaluate(painted, { click, selector: `[data-layout]:not(:has(${click}))` }));
    await expectFinalLayout(page);
  }
  report('dashboard: slowest step of unfolding 10,000 nodes', Math.max(...steps), 'ms');
});

for (const [name, nodes] of [
  ['5,000 nodes in applications', installation(5000)],
  ['5,000 randomly linked nodes', tangle(1, 5000)],
] as const) {
  test(name, async ({ page, host }) => {
    host.serveTopology(nodes);
    await load(page, `${host.url}/dashboard/?page=graph`, '[data-fold]');
    const unfold = {
      click: '.graph-controls > button:last-of-type',
      selector: '[data-boxes="5000"][data-layout=final]',
    };
    report(`dashboard: final layout of ${name}`, await page.evaluate(painted, unfold), 'ms');
    // The rate is measured at each step of the zoom, from the whole picture to its original size.
    await page.getByRole('button', { name: 'Fit', exact: true }).click();
    const rates = [await page.evaluate(panRate)];
    const zoom = () => page.locator('.svelte-flow__viewport').evaluate((e) => new DOMMatrix(e.style.transform).a);
    while ((await zoom()) < 0.7) {
      await page.getByRole('button', { name: 'Zoom in' }).click();
      rates.push(await page.evaluate(panRate));
    }
    report(`dashboard: panning ${name}, slowest zoom`, Math.min(...rates), 'fps');
  });
}
