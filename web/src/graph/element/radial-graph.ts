import { mount, unmount } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import type { TopologyNode } from '../../api/types.gen.ts';
import theme from '../../theme.css?inline';
import graph from '../graph.css?inline';
import own from './element.css?inline';
import LiveGraph from './LiveGraph.svelte';

type Fetch = (url: string, init: RequestInit) => Promise<Response>;

// A host's content security policy may forbid style elements, but does not apply to constructed sheets.
const sheet = new CSSStyleSheet();
sheet.replaceSync(graph + theme + own);

/** The element <radial-graph>, which docs/guides/embed-the-graph.md describes. */
class RadialGraph extends HTMLElement {
  static observedAttributes = ['server', 'application', 'environment'];

  readonly #attributes = new SvelteMap<string, string | null>();
  readonly #fetch = new SvelteMap<'current', Fetch | undefined>();
  #component?: object;

  constructor() {
    super();
    this.attachShadow({ mode: 'open' }).adoptedStyleSheets = [sheet];
    // A value that the host assigned before this script ran hides the accessor.
    const early = Object.getOwnPropertyDescriptor(this, 'fetch');
    if (early && Reflect.deleteProperty(this, 'fetch')) this.fetch = early.value;
  }

  /** Sends the element's requests, so that the host can add its credentials. Setting it reconnects. */
  get fetch(): Fetch | undefined {
    return this.#fetch.get('current');
  }

  set fetch(value: Fetch | undefined) {
    this.#fetch.set('current', value);
  }

  attributeChangedCallback(name: string, _: string | null, value: string | null) {
    this.#attributes.set(name, value);
  }

  connectedCallback() {
    this.#component = mount(LiveGraph, {
      target: this.shadowRoot!,
      props: {
        attribute: (name: string) => this.#attributes.get(name) || undefined,
        fetcher: () => this.fetch,
        onselect: (detail: TopologyNode | null) =>
          this.dispatchEvent(new CustomEvent('select', { detail, bubbles: true, composed: true })),
      },
    });
  }

  disconnectedCallback() {
    if (this.#component) void unmount(this.#component);
    this.#component = undefined;
  }
}

if (!customElements.get('radial-graph')) customElements.define('radial-graph', RadialGraph);
