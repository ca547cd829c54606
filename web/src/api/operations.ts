import { isTemporary, nameOf, retryDelay, SYSTEM, WAIT, type Client } from './client.ts';
import type { Operation, OperationMessage } from './types.gen.ts';

export const OPERATIONS = `${SYSTEM}/locations/global/operationStatuses`;

/** Returns the path of the operation that a request has started, or nothing if the request is complete. */
export function operationOf(response: Response): string | undefined {
  const url = response.headers.get('Azure-AsyncOperation');
  return url ? `${OPERATIONS}/${nameOf(new URL(url).pathname)}` : undefined;
}

export function hasEnded(operation: Operation): boolean {
  return ['Succeeded', 'Failed', 'Canceled'].includes(operation.status);
}

/** Returns how long an operation took, in its two largest units, or nothing while it runs. */
export function durationOf({ startTime, endTime }: Operation): string {
  if (!endTime) return '';
  const seconds = Math.round((Date.parse(endTime) - Date.parse(startTime)) / 1000);
  if (seconds < 60) return seconds < 1 ? '< 1 s' : `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes} min ${seconds % 60} s` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/**
 * Yields the messages of an operation's log that follow the sequence number `after`, as they are written, until the
 * operation has ended. It outlasts a lost connection, and throws if the server refuses the request.
 */
export async function* readLog(client: Client, path: string, after: number, signal: AbortSignal) {
  // The first request does not wait, so that an empty log is shown at once.
  for (let wait = false, ended = false; ;) {
    try {
      const { value } = await client.json<{ value: OperationMessage[] }>(`${path}/messages`, {
        query: { after: String(after) },
        headers: wait ? WAIT : {},
        signal,
      });
      after = value.at(-1)?.seq ?? after;
      yield value;
      if (ended) return;
      // Messages may have been written between the two requests, so the log is read once more after the end.
      if (!value.length) ended = hasEnded(await client.json<Operation>(path, { signal }));
      wait = true;
    } catch (error) {
      if (signal.aborted || !isTemporary(error)) throw error;
      await retryDelay();
    }
  }
}
