import { afterEach, expect, test, vi } from 'vitest';
import { whileVisible } from './visible.ts';

afterEach(() => vi.unstubAllGlobals());

test('a task runs only while the tab is visible, and never after it was stopped', () => {
  const page = Object.assign(new EventTarget(), { hidden: true });
  vi.stubGlobal('document', page);
  const runs: AbortSignal[] = [];
  const after = (hidden: boolean) => {
    page.hidden = hidden;
    page.dispatchEvent(new Event('visibilitychange'));
    return runs.map((signal) => (signal.aborted ? 'aborted' : 'running'));
  };
  const stop = whileVisible((signal) => runs.push(signal));
  expect(runs).toEqual([]);
  expect(after(false)).toEqual(['running']);
  expect(after(true)).toEqual(['aborted']);
  expect(after(false)).toEqual(['aborted', 'running']);
  stop();
  expect(after(false)).toEqual(['aborted', 'aborted']);
});
