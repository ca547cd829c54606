<!-- @component The picture of a topology. It fills its parent. The page and the web component share it. -->
<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { ALL, nodesIn, type Box, type Nodes } from './box.ts';
  import { Camera, fits } from './camera.svelte.ts';
  import { captionOf } from './caption.ts';
  import { routeAround, withDetours } from './detour.ts';
  import { engine } from './engine.ts';
  import { cheapest, contains, neighbor, type Point, type Size } from './geometry.ts';
  import './graph.css';
  import { severityOf } from './health.ts';
  import { FRAME_WIDTH, HEADER, layOut, type Layout, type PlacedBox } from './layout.ts';
  import Legend from './Legend.svelte';
  import { partsKeyOf } from './parts.ts';
  import { Impact, pathOf } from './path.ts';
  import { foldPeers, peersOf } from './peers.ts';
  import { pictureOf, sameStructure, type Picture } from './picture.ts';
  import { DESKTOP, PHONE, Refiner } from './refine.ts';
  import { setScene } from './scene.ts';
  import Surface from './Surface.svelte';

  interface Props {
    /** The nodes by keyOf(id). */
    nodes: Nodes;
    selected?: string;
    onselect: (key: string | undefined) => void;
    /** The keys of the open folds. Without `onunfold`, the graph remembers them itself. */
    unfolded?: string[];
    onunfold?: (keys: string[]) => void;
    /** The keys of the nodes that no fold may hide. */
    revealed?: string[];
    /** The key of the application that the page is about. */
    subject?: string;
  }
  let {
    nodes,
    selected,
    onselect,
    unfolded = [],
    onunfold = (keys) => (unfolded = keys),
    revealed = [],
    subject,
  }: Props = $props();

  /** The most nodes of the selected path that are taken out of their folds. */
  const MAX_REVEALED = 24;
  /** A draft is shown if the engine takes longer than this. Otherwise the boxes would move twice. */
  const PATIENCE_MS = 150;
  const directions: Record<string, Point> = {
    ArrowLeft: { x: -1, y: 0 },
    ArrowRight: { x: 1, y: 0 },
    ArrowUp: { x: 0, y: -1 },
    ArrowDown: { x: 0, y: 1 },
  };
  const camera = new Camera();
  const refiner = new Refiner(engine, innerWidth < 700 ? PHONE : DESKTOP);
  let root: HTMLElement;

  // Each of these values stays the same while only health changes, so the layout and the viewport do too.
  let latest: Nodes | undefined;
  const structure = $derived.by(() => {
    if (!latest || !sameStructure(latest, nodes)) latest = nodes;
    return latest;
  });
  const selection = $derived(selected);
  const viewText = $derived(JSON.stringify({ unfolded, revealed, subject }));
  const whole = $derived(pictureOf(structure, JSON.parse(viewText)));
  const peers = $derived(peersOf(whole, structure, JSON.parse(viewText).unfolded));

  /** The size of the whole picture, which decides whether its peers are folded. A draft gives the first estimate. */
  let measured: { size: Size; of?: Picture } | undefined = $state.raw();
  $effect.pre(() => {
    if (!peers.length) return;
    const of = whole;
    const draft = refiner.draft(of);
    const outdated = new AbortController();
    if (!untrack(() => measured)) measured = { size: draft.bounds };
    void refiner.refine(of, draft, outdated.signal).then(({ bounds }) => {
      if (!outdated.signal.aborted) measured = { size: bounds, of };
    });
    return () => outdated.abort();
  });
  // The panel of a selection takes a part of the window, which must not fold the cards under the pointer.
  let latestSpace: Size | undefined;
  const space = $derived.by(() => {
    if (camera.width && (!selection || !latestSpace)) latestSpace = camera.space;
    return latestSpace;
  });
  const crowded = $derived(Boolean(peers.length && measured && space && !fits(measured.size, space)));
  const failedText = $derived.by(() => {
    const keys = new Set(peers.flat());
    const failed = whole.boxes.filter((box) => keys.has(box.key) && captionOf(box, nodes).health === 'Failed');
    return JSON.stringify(failed.map(({ key }) => key));
  });

  function fitted(picture: Picture, wanted: string[] = []): Picture {
    if (!crowded) return picture;
    const view = JSON.parse(viewText);
    const apart = new Set<string>([...JSON.parse(failedText), ...view.revealed, ...wanted]);
    return foldPeers(picture, peersOf(picture, structure, view.unfolded), apart);
  }

  const unselected = $derived(fitted(whole));
  /** The node that was selected last. It stays out of its fold and in view, because a narrow panel has covered it. */
  let recent: string | undefined = $state();
  $effect.pre(() => {
    if (selection) recent = selection;
  });
  const picture = $derived.by(() => {
    const key = selection ?? recent;
    if (!key) return unselected;
    // Among the smaller folds, only the one that hides the selected node opens.
    const wanted =
      selection && unselected.folding === 'layers' ? [...pathOf(structure, selection)].slice(0, MAX_REVEALED) : [key];
    const hides = (box: Box) => wanted.some((key) => key !== box.key && nodesIn(box).includes(key));
    if (![whole, unselected].some(({ boxes }) => boxes.some(hides))) return unselected;
    const view = JSON.parse(viewText);
    return fitted(pictureOf(structure, { ...view, revealed: [...view.revealed, ...wanted] }), wanted);
  });
  const folded = $derived(picture.boxes.some(({ fold, parts }) => fold || parts?.state === 'closed'));

  let layout: Layout = $state.raw(layOut(pictureOf(new Map())));
  /** `fallback` means that the layout is final, but that the engine has failed or could not be loaded. */
  let stage: 'draft' | 'final' | 'fallback' = $state('draft');
  $effect.pre(() => {
    const draft = refiner.draft(picture);
    const outdated = new AbortController();
    const finish = (result: Layout) => {
      if (outdated.signal.aborted) return;
      clearTimeout(timer);
      [layout, stage] = [withDetours(result), refiner.failures ? 'fallback' : 'final'];
    };
    const timer = setTimeout(() => (layout = draft), PATIENCE_MS);
    if (refiner.isFinal(draft)) return finish(draft);
    // A stream of changes must not postpone the picture for ever, so only a final layout is worth waiting on.
    if (!engine.ready || untrack(() => stage) === 'draft') layout = draft;
    stage = 'draft';
    void refiner.refine(picture, draft, outdated.signal).then(finish);
    return () => {
      outdated.abort();
      clearTimeout(timer);
    };
  });

  const impact = $derived(new Impact(picture, structure, selection));
  const hubLinks = $derived(routeAround(layout, impact.hubLinks));
  /** The key of the box that stands for the selected node. */
  const chosen = $derived(impact.origin ?? selection);
  let focused: string | undefined = $state();
  $effect.pre(() => {
    if (chosen) focused = chosen;
  });
  const active = $derived(focused && layout.boxes.has(focused) ? focused : layout.boxes.keys().next().value);

  setScene({
    get nodes() {
      return nodes;
    },
    get selected() {
      return chosen;
    },
    get impact() {
      return impact;
    },
    get active() {
      return active;
    },
    activate,
    toggle,
    focused(box) {
      focused = box.key;
      const target = layout.boxes.get(box.key);
      if (target && root.querySelector(':focus-visible')) camera.reveal(titleOf(target));
    },
  });

  /** The members of the fold that was opened last, which the camera shows until something else is chosen. */
  let opened: { key: string; members: Set<string>; focus: boolean } | undefined;
  let manualBefore = false;
  let shown: { layout: Layout; selection?: string } | undefined;
  $effect.pre(() => {
    if (!camera.width || !camera.height) return;
    const before = shown;
    shown = { layout, selection };
    untrack(() => {
      // A selection moves the camera. Once it is cleared, a user who had zoomed in does not lose their place.
      if (selection !== before?.selection) {
        if (!before?.selection) manualBefore = camera.manual;
        [camera.manual, opened] = [!selection && (manualBefore || camera.manual), undefined];
      }
      if (before && camera.manual && (before.layout === layout || camera.anchor(before.layout, layout))) return;
      camera.manual = false;
      aim(!before?.layout.boxes.size);
    });
  });

  function aim(first: boolean) {
    const boxes = [...layout.boxes.values()];
    const contents = boxes.filter((box) => opened?.members.has(box.fold?.members[0] ?? box.key));
    const target = layout.boxes.get(chosen ?? '');
    const main = target ?? layout.boxes.get(recent ?? '');
    if (first || !(target || contents.length)) camera.open(layout.bounds, main ? titleOf(main) : worstOf(boxes));
    if (opened && contents.length && !layout.boxes.has(opened.key)) {
      camera.fit(layout.bounds);
      camera.reveal(worstOf(contents)!, contents);
      if (opened.focus) void focus(contents[0]!.key);
      opened.focus = false;
    } else if (target) {
      camera.reveal(titleOf(target), [target, ...boxes.filter(({ key }) => impact.relationOf(key))]);
    }
  }

  /** Returns the first card with the worst health. */
  function worstOf(boxes: PlacedBox[]): PlacedBox | undefined {
    const cards = boxes.filter(({ isFrame }) => !isFrame);
    return cheapest(cards, (card) => (card.reference ? 0 : -severityOf(captionOf(card, nodes).health))) ?? boxes[0];
  }

  function titleOf(box: PlacedBox) {
    return box.isFrame ? { ...box, width: FRAME_WIDTH, height: HEADER } : box;
  }

  function activate({ key, fold, reference }: Box) {
    if (reference) return onselect(reference.by);
    if (!fold) return nodes.has(key) ? onselect(key) : undefined;
    opened = { key, members: new Set(fold.members), focus: Boolean(root.querySelector(':focus-visible')) };
    camera.manual = false;
    onunfold([...unfolded, key]);
  }

  function toggle({ key, parts }: Box) {
    const entry = partsKeyOf(key);
    camera.manual = false;
    if (parts?.state === 'closed') {
      opened = { key: entry, members: new Set([key, ...parts.keys]), focus: false };
      return onunfold([...unfolded, entry]);
    }
    [opened, recent] = [undefined, undefined];
    onunfold(unfolded.filter((other) => other !== entry));
  }

  async function focus(key: string) {
    focused = key;
    await tick();
    root.querySelector<HTMLElement>(`[data-box="${CSS.escape(key)}"]`)?.focus({ preventScroll: true });
  }

  function fit() {
    opened = undefined;
    camera.fit(layout.bounds);
    // The camera would not choose a zoom at which names cannot be read, so it must not take over again.
    camera.manual = Boolean(selection) || !camera.readable;
  }

  function refold(keys: string[]) {
    [camera.manual, opened, recent] = [false, undefined, undefined];
    onunfold(keys);
  }

  /** Moves the focus. Left and right follow a link if there is one in that direction. */
  function step(from: PlacedBox, direction: Point) {
    const linked = [...layout.links, ...hubLinks]
      .filter((link) => direction.x && (link.from === from.key || link.to === from.key))
      .map((link) => layout.boxes.get(link.from === from.key ? link.to : link.from)!);
    const next = neighbor(from, linked, direction) ?? neighbor(from, layout.boxes.values(), direction);
    if (!next) return;
    camera.manual = true;
    camera.reveal(titleOf(next));
    void focus(next.key);
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const from = layout.boxes.get((event.target as HTMLElement).dataset.box ?? '');
    if (from && directions[event.key]) step(from, directions[event.key]!);
    else if (event.key === '+' || event.key === '=') camera.zoomBy(1.5);
    else if (event.key === '-') camera.zoomBy(1 / 1.5);
    else if (event.key === '0') fit();
    else if (event.key === 'Escape' && selection) onselect(undefined);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
</script>

<!-- svelte-ignore a11y_no_static_element_interactions (The keys come from the buttons inside.) -->
<div
  class="graph-view"
  data-layout={peers.length && measured?.of !== whole ? 'draft' : stage}
  data-boxes={layout.boxes.size}
  bind:this={root}
  bind:clientWidth={camera.width}
  bind:clientHeight={camera.height}
  {onkeydown}
>
  <Surface {layout} {hubLinks} {camera} onblank={() => selection && onselect(undefined)} />
  <div class="graph-controls">
    <button type="button" aria-label="Zoom in" title="Zoom in (+)" onclick={() => camera.zoomBy(1.5)}>+</button>
    <button type="button" aria-label="Zoom out" title="Zoom out (-)" onclick={() => camera.zoomBy(1 / 1.5)}>−</button>
    <button type="button" title="Show the whole graph (0)" onclick={fit}>Fit</button>
    {#if folded || unfolded.length}
      <button type="button" disabled={!unfolded.length} onclick={() => refold([])}>Fold all</button>
      <button type="button" disabled={!folded} onclick={() => refold([ALL])}>Unfold all</button>
    {/if}
    <Legend {picture} {impact} />
    {#if camera.width && !contains(camera.around(1), layout.bounds)}<span class="graph-hint">
        Drag to see more
      </span>{/if}
  </div>
</div>
