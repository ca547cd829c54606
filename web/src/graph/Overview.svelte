<!-- @component Paints a part of the layout on one canvas, when it has too many boxes to make an element for each. -->
<script lang="ts">
  import { clipMiddle } from '../forms/text.ts';
  import { captionOf } from './caption.ts';
  import type { Rect } from './geometry.ts';
  import { HEADER, type PlacedBox, type PlacedLink } from './layout.ts';
  import { getScene } from './scene.ts';

  let { area, boxes, links }: { area: Rect & { zoom: number }; boxes: PlacedBox[]; links: PlacedLink[] } = $props();
  const scene = getScene();
  const tones = ['surface', 'border', 'control', 'text', 'accent', 'drift', 'busy', 'warn', 'bad'];
  const signs: Record<string, string[]> = {
    Failed: ['bad', '✕'],
    Degraded: ['warn', '!'],
    Progressing: ['busy', '◔'],
    Drifted: ['drift', '≠'],
  };
  let canvas: HTMLCanvasElement;
  let palette: HTMLElement;
  let themes = $state(0);

  // A canvas cannot use the variables of the theme. The palette resolves them, and its transition reports a change.
  const colors = $derived.by(() => {
    void themes;
    return Object.fromEntries(tones.map((tone, i) => [tone, getComputedStyle(palette.children[i]!).color]));
  });

  $effect(() => {
    const scale = area.zoom * Math.min(devicePixelRatio, 2);
    [canvas.width, canvas.height] = [area.width * scale, area.height * scale];
    const pen = canvas.getContext('2d')!;
    pen.setTransform(scale, 0, 0, scale, -area.x * scale, -area.y * scale);
    pen.fillStyle = colors.border!;
    pen.globalAlpha = 0.45;
    for (const box of boxes) if (box.isFrame) pen.fillRect(box.x, box.y, box.width, box.height);
    paintLinks(pen, scale);
    pen.globalAlpha = 1;
    for (const box of boxes) paintBox(pen, box);
  });

  function paintLinks(pen: CanvasRenderingContext2D, scale: number) {
    pen.lineWidth = 1 / scale;
    pen.strokeStyle = colors.control!;
    for (const { points, bounds } of links) {
      if ((bounds.width + bounds.height) * area.zoom < 3) continue;
      pen.beginPath();
      for (const { x, y } of points) pen.lineTo(x, y);
      pen.stroke();
    }
  }

  function paintBox(pen: CanvasRenderingContext2D, box: PlacedBox) {
    const health = box.fold || box.parts ? captionOf(box, scene.nodes).health : scene.nodes.get(box.key)?.health;
    const [tone, sign = ''] = (health && Object.hasOwn(signs, health) && signs[health]) || [];
    const lettered = area.zoom > (box.isFrame ? 0.15 : 0.25);
    const fill = tone ?? (box.key === scene.selected || scene.impact.relationOf(box.key) ? 'accent' : undefined);
    if (!box.isFrame) {
      pen.fillStyle = colors[fill ?? (lettered ? 'surface' : 'control')]!;
      // A failed node is taller than the others, so that it stands out without colour where its sign is too small.
      const extra = health === 'Failed' && !lettered ? 1.5 / area.zoom : 0;
      pen.fillRect(box.x, box.y - extra, box.width, box.height + 2 * extra);
    }
    if (!lettered) return;
    const size = box.isFrame ? 40 : 26;
    const text = clipMiddle(`${sign} ${box.name}`.trim(), Math.floor((box.width / size) * 1.8));
    pen.font = `${size}px system-ui, sans-serif`;
    pen.fillStyle = colors[box.isFrame ? (tone ?? 'text') : fill ? 'surface' : 'text']!;
    pen.fillText(text, box.x + 10, box.y + (box.isFrame ? HEADER : box.height) / 2 + size / 3, box.width - 20);
  }
</script>

<span bind:this={palette} class="graph-palette" ontransitionend={() => themes++}>
  {#each tones as tone (tone)}<span style:color="var(--{tone})"></span>{/each}
</span>
<canvas
  bind:this={canvas}
  class="graph-overview"
  style:transform="translate({area.x}px, {area.y}px)"
  style:width="{area.width}px"
  style:height="{area.height}px"
></canvas>
