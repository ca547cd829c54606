import type { Error as ArmError, Plan } from './types.gen.ts';

export const PLANE = '/planes/radius/local';
export const SYSTEM = `${PLANE}/providers/System.Resources`;
export const SYSTEM_VERSION = '2023-10-01-preview';
export const CORE_VERSION = '2025-08-01-preview';

/** The server sends a heartbeat every 15 seconds, so a longer silence means that the connection is dead. */
const SILENCE_MS = 35_000;

/** The header with which a long poll waits for a change. */
export const WAIT = { Prefer: 'wait=25' };
export const RETRY_MS = 1_000;

/** A failed request. The status is 0 if the server could not be reached. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly code = '',
    readonly details: ArmError[] = [],
    /** The name of the plan whose approval the request lacks, or empty. */
    readonly plan = '',
  ) {
    super(message);
  }
}

export function isTemporary(error: unknown): boolean {
  return !(error instanceof ApiError) || error.status === 0 || error.status === 429 || error.status >= 500;
}

export function retryDelay(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, RETRY_MS * (0.5 + Math.random())));
}

export interface RequestOptions {
  method?: string;
  query?: Record<string, string | undefined>;
  /** Defaults to SYSTEM_VERSION for the paths of resources. */
  apiVersion?: string;
  body?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

/** A client of Radial's API. The page and the web component each create one, with their own credentials. */
export class Client {
  constructor(
    private readonly base: string,
    private readonly fetch: (url: string, init: RequestInit) => Promise<Response>,
  ) {}

  /** Sends a request and throws an ApiError unless it succeeds. The path is not escaped yet, like a resource id. */
  async send(path: string, o: RequestOptions = {}): Promise<Response> {
    const segments = path.split('/');
    // Ids come from the address and from other users' data, and must not lead to another route.
    if (segments[0] !== '' || segments.some((s) => s === '.' || s === '..')) {
      throw new ApiError(400, `${path} is not a resource id.`);
    }
    const query = new URLSearchParams();
    const version = o.apiVersion ?? (/^\/planes\b/i.test(path) ? SYSTEM_VERSION : undefined);
    for (const [name, value] of Object.entries({ 'api-version': version, ...o.query })) {
      if (value) query.set(name, value);
    }
    const url = this.base.replace(/\/$/, '') + segments.map(encodeURIComponent).join('/') + '?' + query;
    const hasBody = o.body !== undefined;
    let response: Response;
    try {
      response = await this.fetch(url, {
        method: o.method,
        headers: { ...(hasBody && { 'Content-Type': 'application/json' }), ...o.headers },
        body: hasBody ? JSON.stringify(o.body) : undefined,
        signal: o.signal,
        cache: 'no-store',
      });
    } catch (error) {
      throw o.signal?.aborted ? error : new ApiError(0, 'Cannot reach the Radial server.');
    }
    if (!response.ok) throw await errorOf(response);
    return response;
  }

  async json<T>(path: string, o?: RequestOptions): Promise<T> {
    return (await this.send(path, o)).json();
  }

  /** Returns the entries of all pages of a list, or of as many pages as have `enough` entries. */
  async list<T>(path: string, o: RequestOptions = {}, enough = Infinity): Promise<T[]> {
    const all: T[] = [];
    for (let query = o.query; ;) {
      const page = await this.json<{ value: T[]; nextLink?: string }>(path, { ...o, query });
      all.push(...page.value);
      if (!page.nextLink || all.length >= enough) return all;
      // Behind a proxy, the link names a host that the browser cannot reach.
      query = Object.fromEntries(new URL(page.nextLink).searchParams);
    }
  }

  /** Yields the values of a stream of newline-delimited JSON. It throws if the stream falls silent. */
  async *stream<T>(path: string, o: RequestOptions = {}): AsyncGenerator<T> {
    const silent = new AbortController();
    let timer = setTimeout(() => silent.abort(), SILENCE_MS);
    try {
      const signal = o.signal ? AbortSignal.any([o.signal, silent.signal]) : silent.signal;
      const reader = (await this.send(path, { ...o, signal })).body!.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
        clearTimeout(timer);
        timer = setTimeout(() => silent.abort(), SILENCE_MS);
        const lines = chunk.value.split('\n');
        lines[0] = rest + lines[0];
        rest = lines.pop()!;
        for (const line of lines) yield JSON.parse(line);
      }
    } finally {
      clearTimeout(timer);
      silent.abort();
    }
  }
}

/** Reads either of the API's two forms of errors. */
async function errorOf(response: Response): Promise<ApiError> {
  const body = await response.json().catch(() => undefined);
  const error: Partial<ArmError> | undefined =
    typeof body?.error === 'string' ? { message: body.error, code: body.code, details: body.problems } : body?.error;
  const message = error?.message ?? `The server responded with status ${response.status}.`;
  const plan = error?.additionalInfo?.find(({ type }) => type === 'plan')?.info as Plan | undefined;
  return new ApiError(response.status, message, error?.code, error?.details, plan?.name);
}

/** Returns the last segment of an id. */
export function nameOf(id = ''): string {
  return id.slice(id.lastIndexOf('/') + 1);
}

/** Returns the form in which ids are compared. */
export function keyOf(id = ''): string {
  return id.toLowerCase();
}
