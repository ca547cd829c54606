import { untrack } from 'svelte';
import { on } from 'svelte/events';
import { isTemporary, RETRY_MS, retryDelay, WAIT } from './client.ts';
import type { Query } from './query.svelte.ts';
import { whileVisible } from './visible.ts';

/** The interval of reads that do not wait, as in a window without the focus. Two windows would use all six connections. */
const POLL_MS = 3_000;

/**
 * A query that follows a route with long polls. `read` gets the latest result, if there is one, and the options with which
 * the server waits for another. It starts again when `key` changes. The last result outlasts a lost connection.
 */
export function longPoll<T>(
  read: (known: T | undefined, options: { headers?: Record<string, string>; signal: AbortSignal }) => Promise<T>,
  key?: () => unknown,
): Query<T> {
  let value: T | undefined = $state.raw();
  let error: Error | undefined = $state.raw();
  let reloads = $state(0);

  async function follow(signal: AbortSignal) {
    for (let known: T | undefined; !signal.aborted;) {
      try {
        const [waits, before, started] = [document.hasFocus(), known, performance.now()];
        known = await read(known, { headers: known && waits ? WAIT : undefined, signal });
        if (!signal.aborted) [value, error] = [known, undefined];
        // Behind a proxy that drops the header, the server answers at once and without news.
        const hasty = performance.now() - started < RETRY_MS && JSON.stringify(known) === JSON.stringify(before);
        if (!waits || hasty) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      } catch (failure) {
        if (signal.aborted) return;
        if (value === undefined || !isTemporary(failure)) [value, error] = [undefined, failure as Error];
        if (!isTemporary(failure)) return;
        known = undefined;
        await retryDelay();
      }
    }
  }

  const current = $derived(key?.());
  $effect(() => {
    void current;
    return () => ([value, error] = [undefined, undefined]);
  });
  $effect(() => on(window, 'blur', () => reloads++));
  $effect(() => {
    void [current, reloads];
    return untrack(() => whileVisible(follow));
  });

  return {
    get value() {
      return value;
    },
    get error() {
      return error;
    },
    reload: () => void reloads++,
  };
}
