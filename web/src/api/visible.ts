/**
 * Runs `task` while the tab is visible, and aborts it while the tab is hidden. Over HTTP/1.1, all tabs share six
 * connections to a host, so the streams and long polls of hidden tabs would block every other request. The returned
 * function aborts the task for good.
 */
export function whileVisible(task: (signal: AbortSignal) => unknown): () => void {
  const page = globalThis.document as Document | undefined;
  let running: AbortController | undefined;
  const update = () => {
    running?.abort();
    if (!page?.hidden) task((running = new AbortController()).signal);
  };
  page?.addEventListener('visibilitychange', update);
  update();
  return () => {
    page?.removeEventListener('visibilitychange', update);
    running?.abort();
  };
}
