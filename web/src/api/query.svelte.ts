import { untrack } from 'svelte';

/** The state of data that is read from the server. */
export interface Query<T> {
  /** The latest result. It remains while a newer one is loading. */
  readonly value: T | undefined;
  readonly error: Error | undefined;
  reload(): void;
}

/**
 * Runs `read` now, and again whenever the state changes that it reads before its first await. Call it while a
 * component initializes. Changes of `revision` also read again, but let a running request finish first, so that
 * frequent changes cannot starve it.
 */
export function query<T>(read: (signal: AbortSignal) => Promise<T>, revision?: () => unknown): Query<T> {
  let value: T | undefined = $state.raw();
  let error: Error | undefined = $state.raw();
  let reloads = $state(0);
  let running = false;
  let outdated = false;

  $effect(() => {
    void reloads;
    const abort = new AbortController();
    [running, outdated] = [true, false];
    const finish = (result: T | undefined, failure?: Error) => {
      if (abort.signal.aborted) return;
      [value, error, running] = [result, failure, false];
      if (outdated) reloads++;
    };
    read(abort.signal).then(finish, (failure) => finish(undefined, failure));
    return () => abort.abort();
  });

  const current = $derived(revision?.());
  let first = true;
  $effect(() => {
    void current;
    if (first) first = false;
    else if (running) outdated = true;
    else untrack(() => reloads++);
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
