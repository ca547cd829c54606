import { untrack } from 'svelte';
import { SvelteSet } from 'svelte/reactivity';
import { isTemporary } from '../api/client.ts';
import { query } from '../api/query.svelte.ts';
import { pages, type Page } from '../pages/pages.ts';
import { address } from './address.svelte.ts';
import { api, session, shownTopology } from './session.svelte.ts';

/**
 * Returns a function that reports whether a page gets a tab. A page that has had content keeps its tab, so that the
 * navigation does not move under the pointer. The others are checked again when the user goes elsewhere, gets a role,
 * or when the marks change. Call it while a component initializes.
 */
export function followTabs(): (page: Page) => boolean {
  const filled = new SvelteSet<Page>();

  async function check(signal: AbortSignal) {
    // The requests go one at a time, because the server limits the lists that one caller has in progress.
    for (const page of pages.filter((page) => page.hasContent && !filled.has(page))) {
      // After a temporary failure, the page itself says what is wrong.
      const hasContent = await page.hasContent!(api, signal).catch(isTemporary);
      if (signal.aborted) return;
      if (hasContent) filled.add(page);
    }
  }

  const connected = $derived(!session.rejection && shownTopology().status === 'live');
  query(
    async (signal) => connected && untrack(() => check(signal)),
    () => {
      const { drift, plans, abandoned } = shownTopology().marks;
      return [address.get('page'), address.get('id'), drift.length, plans.length, abandoned?.length].join();
    },
  );
  return (page) => !page.hasContent || filled.has(page) || page.name === address.get('page');
}
