import { createServer, request, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TopologyEvent, TopologyNode } from '../src/api/types.gen.ts';

/** A site on loopback that forwards the paths below a prefix to Radial, as the proxy of Backstage does. */
export class Host {
  /** Answers a request instead of Radial if it returns true. The path of a forwarded request has no prefix. */
  intercept?: (path: string, request: IncomingMessage, response: ServerResponse) => boolean;
  private readonly server: Server;
  private readonly streams = new Set<ServerResponse>();

  private constructor(radial: string, prefix: string) {
    const { hostname, port } = new URL(radial);
    this.server = createServer((incoming, response) => {
      const forwarded = incoming.url!.startsWith(`${prefix}/`);
      const path = forwarded ? incoming.url!.slice(prefix.length) : incoming.url!;
      if (this.intercept?.(path, incoming, response)) return;
      if (!forwarded) return void response.writeHead(404).end();
      // The host's own credentials and cookies are not for Radial.
      const headers = { 'Accept-Encoding': incoming.headers['accept-encoding'] ?? '' };
      const outgoing = request({ hostname, port, path, headers }, (answer) => {
        answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
      });
      outgoing.on('error', () => response.destroy()).end();
      response.on('close', () => outgoing.destroy());
    });
  }

  static async start(radial: string, prefix = ''): Promise<Host> {
    const host = new Host(radial, prefix);
    await new Promise<void>((resolve) => host.server.listen(0, '127.0.0.1', resolve));
    return host;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Replaces Radial's topology with generated nodes, of which there can be more than a test has time to create. */
  serveTopology(nodes: TopologyNode[]) {
    this.intercept = (path, _, response) => {
      if (!path.startsWith('/watch/topology')) return false;
      response.write(JSON.stringify({ reset: true, nodes, synced: true }) + '\n');
      this.streams.add(response.on('close', () => this.streams.delete(response)));
      return true;
    };
  }

  /** Sends a change of the generated topology. */
  send(event: TopologyEvent) {
    for (const stream of this.streams) stream.write(JSON.stringify(event) + '\n');
  }

  disconnect() {
    this.server.closeAllConnections();
  }

  stop() {
    this.server.close().closeAllConnections();
  }
}
