import type { ElkNode } from 'elkjs/lib/elk-api';
import workerUrl from 'elkjs/lib/elk-worker.min.js?url';
import type { Arrangement, Direction, Shape } from './arrange.ts';
import { fromElk, toElk } from './elk.ts';

/** The layout engine, ELK, in a worker. All graphs of a page share it, and it is loaded when it is first needed. */
class Engine {
  /** Whether the engine has been loaded and has answered. */
  ready = false;
  private worker?: Worker;
  private failed = false;
  private requests = 0;
  private readonly waiting = new Map<number, (graph?: ElkNode) => void>();

  /** Resolves to undefined if the engine fails, or if the page may not start it. */
  async arrange(shape: Shape, direction: Direction): Promise<Arrangement | undefined> {
    const graph = await new Promise<ElkNode | undefined>((resolve) => {
      if (this.failed) return resolve(undefined);
      this.waiting.set(++this.requests, resolve);
      try {
        (this.worker ??= this.start()).postMessage({
          id: this.requests,
          cmd: 'layout',
          graph: toElk(shape, direction),
        });
      } catch {
        this.fail();
      }
    });
    return graph && fromElk(graph, direction);
  }

  private start(): Worker {
    const url = new URL(workerUrl, import.meta.url);
    // A worker must come from the origin of the page, which may not be that of the web component.
    const loader = new Blob([`importScripts(${JSON.stringify(url)})`], { type: 'text/javascript' });
    const worker = new Worker(url.origin === location.origin ? url : URL.createObjectURL(loader));
    worker.onerror = () => this.fail();
    worker.onmessage = ({ data }: MessageEvent<{ id: number; data?: ElkNode }>) => {
      this.ready ||= Boolean(data.data);
      this.waiting.get(data.id)?.(data.data);
      this.waiting.delete(data.id);
    };
    worker.postMessage({ id: 0, cmd: 'register', algorithms: ['layered'] });
    return worker;
  }

  private fail() {
    this.failed = true;
    for (const resolve of this.waiting.values()) resolve();
    this.waiting.clear();
  }
}

export const engine = new Engine();
