import { ApiError, SYSTEM } from '../api/client.ts';
import { query, type Query } from '../api/query.svelte.ts';
import type { FindingList } from '../api/types.gen.ts';
import { api, shownTopology } from '../shell/session.svelte.ts';

/** The changes of the topology within this time cause one request. */
const COALESCE_MS = 1_000;
/** The server reads clusters for the list, so a page waits this many times as long as the last request has taken. */
const REST_FACTOR = 10;
/** Some findings, such as a deleted PVC, change nothing in the topology. */
const REFRESH_MS = 60_000;

let revision = $state(0);

export const reloadFindings = () => void revision++;

/** Returns a list in which a failed request is a source that has not answered, so that it never looks healthy. */
async function readFindings(signal: AbortSignal): Promise<FindingList> {
  try {
    return await api.json<FindingList>(`${SYSTEM}/findings`, { signal });
  } catch (error) {
    // The page itself tells a user who is not signed in, or has no role.
    const isRefused = error instanceof ApiError && [401, 403].includes(error.status);
    return { value: [], unanswered: isRefused ? [] : [{ source: 'server', message: (error as Error).message }] };
  }
}

/**
 * Reads what needs attention, and again after changes of the topology. A long poll would take one more of the few
 * connections that a browser opens. Call it while a component initializes.
 */
export function followFindings(): Query<FindingList> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let rest = COALESCE_MS;
  $effect(() => {
    void shownTopology().received;
    timer ??= setTimeout(() => {
      timer = undefined;
      reloadFindings();
    }, rest);
  });
  $effect(() => {
    const refresh = setInterval(() => document.hidden || reloadFindings(), REFRESH_MS);
    return () => clearInterval(refresh);
  });

  return query(
    async (signal) => {
      const began = performance.now();
      const list = await readFindings(signal);
      rest = Math.min(Math.max(COALESCE_MS, REST_FACTOR * (performance.now() - began)), REFRESH_MS);
      return list;
    },
    () => revision,
  );
}
