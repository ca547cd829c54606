import { createContext } from 'svelte';
import type { Box, Nodes } from './box.ts';
import type { Impact } from './path.ts';

/** The state of a graph that its boxes show. Svelte Flow creates those, so they read it from the context. */
export interface Scene {
  readonly nodes: Nodes;
  /** The key of the selected card or frame. */
  readonly selected: string | undefined;
  readonly impact: Impact;
  /** The key of the box that Tab leads to. */
  readonly active: string | undefined;
  activate(box: Box): void;
  /** Opens or closes the parts of a resource. */
  toggle(box: Box): void;
  focused(box: Box): void;
}

export const [getScene, setScene] = createContext<Scene>();
