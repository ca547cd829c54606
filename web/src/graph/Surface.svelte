<!-- @component Renders the part of a layout that is near the screen, and lets the user pan and zoom it. -->
<script lang="ts">
  import { SvelteFlow, ViewportPortal, type Node } from '@xyflow/svelte';
  import { MAX_ZOOM, MIN_ZOOM, type Camera } from './camera.svelte.ts';
  import Card from './Card.svelte';
  import { contains, overlaps, type Rect } from './geometry.ts';
  import type { Layout, PlacedBox, PlacedLink } from './layout.ts';
  import Links from './Links.svelte';
  import Overview from './Overview.svelte';
  import { getScene } from './scene.ts';

  interface Props {
    layout: Layout;
    /** The links that are drawn in addition to those of the layout. */
    hubLinks: PlacedLink[];
    camera: Camera;
    /** Reports a click beside the boxes. */
    onblank: () => void;
  }
  let { layout, hubLinks, camera, onblank }: Props = $props();
  const scene = getScene();
  const id = $props.id();
  const nodeTypes = { card: Card };
  /** A picture with at most this many boxes is rendered whole. */
  const SMALL = 200;
  /** In a larger one that is zoomed out, one canvas replaces the boxes if more than this many are near the screen. */
  const MAX_NEAR = 70;
  /** Painting takes time in proportion to the length of the lines, so a large picture has at most this many pixels. */
  const MAX_PIXELS = 40_000;
  /** The screen can move by this many pixels before anything has to be rendered. */
  const OVERSCAN = 160;
  let moving = $state(false);

  let latest: (Rect & { zoom: number }) | undefined;
  const area = $derived.by(() => {
    const { zoom } = camera.viewport;
    const sharp = latest && Math.abs(Math.log(zoom / latest.zoom)) < (moving ? 0.4 : 0.001);
    if (!latest || !sharp || !contains(latest, camera.visible)) latest = { ...camera.around(OVERSCAN), zoom };
    return latest;
  });
  const all = $derived([...layout.boxes.values()]);
  const small = $derived(all.length <= SMALL);
  const boxes = $derived(small ? all : all.filter((box) => overlaps(box, area)));
  const lengthOf = ({ bounds }: PlacedLink) => bounds.width + bounds.height;
  const allLinks = $derived([...layout.links, ...hubLinks]);
  const shortestFirst = $derived(allLinks.toSorted((a, b) => lengthOf(a) - lengthOf(b)));
  const links = $derived(small && allLinks.length <= 2 * SMALL ? allLinks : linksNear(area));
  const overview = $derived(!small && boxes.length > MAX_NEAR && area.zoom < 0.9);

  // Svelte Flow skips the nodes that are the same objects as before.
  const cache = new WeakMap<PlacedBox, Node>();
  function nodeOf(box: PlacedBox): Node {
    const { key, x, y, width, height } = box;
    const node = cache.get(box) ?? {
      id: key,
      type: 'card',
      data: { box },
      position: { x, y },
      width,
      height,
      measured: { width, height },
      zIndex: box.isFrame ? -1 : 1,
      domAttributes: { 'aria-roledescription': undefined },
    };
    cache.set(box, node);
    return node;
  }

  // The active box is always rendered, so that it keeps the focus.
  let nodes = $derived.by(() => {
    const pinned = (box: PlacedBox) => box.key === scene.active || box.key === scene.selected;
    const near = new Set(overview ? [] : boxes);
    return all.filter((box) => near.has(box) || pinned(box)).map(nodeOf);
  });

  /** Returns the links that begin or end in an area. Those on the selected path, and then short ones, have priority. */
  function linksNear(area: Rect & { zoom: number }): PlacedLink[] {
    const near = ({ points }: PlacedLink) => contains(area, points[0]!) || contains(area, points.at(-1)!);
    const onPath = (link: PlacedLink) => scene.impact.relationOfLink(link);
    const candidates = shortestFirst.filter(near);
    let pixels = 0;
    return [...candidates.filter(onPath), ...candidates.filter((link) => !onPath(link))].filter(
      (link) => (pixels += Math.min(lengthOf(link) * area.zoom, 2000)) <= MAX_PIXELS,
    );
  }

  // Svelte Flow also reports the moves of the camera, with a placeholder instead of an event.
  function onmove(event: unknown) {
    if (event instanceof Event) moving = camera.manual = true;
  }

  function onpaneclick({ event }: { event: MouseEvent }) {
    const { left, top } = (event.target as Element).closest('.svelte-flow')!.getBoundingClientRect();
    const { x, y, zoom } = camera.viewport;
    const point = { x: (event.clientX - left - x) / zoom, y: (event.clientY - top - y) / zoom };
    const box = overview && boxes.findLast((box) => contains(box, point));
    if (box) scene.activate(box);
    else onblank();
  }
</script>

<SvelteFlow
  {id}
  bind:nodes
  bind:viewport={camera.viewport}
  {nodeTypes}
  class={{ moving }}
  aria-label="Graph"
  aria-describedby="{id}-keys"
  minZoom={MIN_ZOOM}
  maxZoom={MAX_ZOOM}
  nodesDraggable={false}
  nodesConnectable={false}
  nodesFocusable={false}
  elementsSelectable={false}
  disableKeyboardA11y
  zoomOnDoubleClick={false}
  paneDragThreshold={4}
  deleteKey={null}
  selectionKey={null}
  panActivationKey={null}
  {onmove}
  onmoveend={() => (moving = false)}
  {onpaneclick}
>
  <ViewportPortal target="back">
    {#if overview}
      <Overview {area} {boxes} {links} />
    {:else}
      <Links {links} />
    {/if}
  </ViewportPortal>
</SvelteFlow>
<span id="{id}-keys" hidden>The arrow keys move between nodes, and Enter selects one. Plus and minus zoom.</span>
