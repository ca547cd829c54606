import { untrack } from 'svelte';
import { SvelteSet } from 'svelte/reactivity';
import { isTemporary } from '../api/client.ts';
import { query } from '../api/query.svelte.ts';
import { pages, type Page } from '../pages/pages.ts';
import { address } from './address.svelte.ts';
import { api, session, shownTopology } from './session.svelte.ts';

/** The tabs appear together, except that a check which takes longer than this does not hold back the others. */
const PATIENCE_MS = 3_000;

/**
 * Returns a function that reports whether a page gets a tab. A page that has had content keeps its tab, so that the
 * navigation does not move under the pointer. The others are checked again when the user goes elsewhere, gets a role,
 * or when the marks change. No check begins before `isPainted` returns true. Call it while a component initializes.
 */
export function followTabs(isPainted: () => boolean): (page: Page) => boolean {
  const filled = new SvelteSet<Page>();

  async function check(signal: AbortSignal) {
    const found: Page[] = [];
    const publish = () => signal.aborted || found.forEach((page) => filled.add(page));
    const timer = setTimeout(publish, PATIENCE_MS);

    const unchecked = pages.filter((page) => page.hasContent && !filled.has(page));
    const checks = [...Map.groupBy(unchecked, (page) => page.hasContent!)].map(async ([hasContent, alike]) => {
      // After a temporary failure, the page itself says what is wrong.
      if (await hasContent(api, signal).catch(isTemporary)) found.push(...alike);
    });
    await Promise.all(checks);
    clearTimeout(timer);
    publish();
  }

  const connected = $derived(isPainted() && !session.rejection && shownTopology().status === 'live');
  query(
    async (signal) => connected && untrack(() => check(signal)),
    () => {
      const { drift, plans, findings, unanswered } = shownTopology().marks;
      const counts = [drift, plans, findings, unanswered].map((list) => list?.length ?? 0);
      return [address.get('page'), address.get('id'), ...counts].join();
    },
  );
  return (page) => !page.hasContent || filled.has(page) || page.name === address.get('page');
}
