import { afterEach, expect, test, vi } from 'vitest';
import { Client } from './client.ts';

afterEach(() => vi.useRealTimers());

/** Returns a client whose response has the given chunks, and then remains open until the request is aborted. */
function clientWith(chunks: string[]): Client {
  return new Client('http://127.0.0.1', async (_, { signal }) => {
    const start = (body: ReadableStreamDefaultController) => {
      for (const chunk of chunks) body.enqueue(new TextEncoder().encode(chunk));
      signal!.addEventListener('abort', () => body.error(signal!.reason));
    };
    return new Response(new ReadableStream({ start }));
  });
}

test('a stream joins split lines, and fails once it is silent for longer than two heartbeats', async () => {
  vi.useFakeTimers();
  const stream = clientWith(['{"a":', '1}\n{}\n{"b"']).stream('/watch/topology');
  expect([(await stream.next()).value, (await stream.next()).value]).toEqual([{ a: 1 }, {}]);
  const failed = vi.fn();
  stream.next().catch(failed);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(failed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(6_000);
  expect(failed).toHaveBeenCalled();
});

test.each(['/planes/../services', 'planes/radius', '/a/./b'])('the id %s is not sent', async (path) => {
  await expect(clientWith([]).send(path)).rejects.toThrow('is not a resource id');
});
