<!-- @component A decorative line icon in the colour of the text. -->
<script lang="ts" module>
  const RING = 'M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13';
  const CLOUD = 'M4.5 12.5a3 3 0 0 1-.3-6a4 4 0 0 1 7.7.8a2.6 2.6 0 0 1-.4 5.2z';
  /** The icons of the tones of health, of the layers and of the picture's controls. */
  const paths: Record<string, string> = {
    good: `${RING}M5.2 8.2l2 2l3.6-4.2`,
    busy: `${RING}M8 4.5V8l2.5 1.5`,
    warn: 'M8 1.8l6.7 12H1.3zM8 6.5v3M8 11.7v.1',
    bad: `${RING}M5.7 5.7l4.6 4.6M10.3 5.7l-4.6 4.6`,
    muted: `${RING}M6.2 6.4a1.8 1.8 0 1 1 1.8 1.8v.8M8 11.4v.1`,
    drift: 'M2.5 5.5h11M2.5 10.5h11M11 2L5 14',
    plan: 'M4 1.5h8M4 14.5h8M5 1.5v2.5l6 8v2.5M11 1.5v2.5l-6 8v2.5',
    environment: 'M8 2l6.5 3.5L8 9L1.5 5.5zM1.5 10.5L8 14l6.5-3.5',
    application: 'M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z',
    workload: 'M8 1.5l6 3.2v6.6l-6 3.2l-6-3.2V4.7zM2 4.7L8 8l6-3.3M8 8v6.5',
    resource: 'M2.5 4c0-3 11-3 11 0s-11 3-11 0v8c0 3 11 3 11 0V4M2.5 8c0 3 11 3 11 0',
    entry: `${RING}M1.5 8h13M8 1.5c-3.5 3.5-3.5 9.5 0 13c3.5-3.5 3.5-9.5 0-13`,
    team: 'M6 2.5a2.5 2.5 0 1 0 0 5a2.5 2.5 0 1 0 0-5M1.5 13.5c0-4.5 9-4.5 9 0M11 3a2.2 2.2 0 0 1 0 4.3M12.5 10.3c1.2.6 2 1.6 2 3.2',
    settings: 'M2 4.5h12M2 11.5h12M5.5 2.5v4M10.5 9.5v4',
    recipe: 'M3 1.5h7l3 3v10H3zM5.5 8h5M5.5 11h5',
    object: 'M2.5 2.5h11v11h-11zM2.5 6h11',
    identity: 'M8 2a3 3 0 1 0 0 6a3 3 0 1 0 0-6M2.5 14c0-5 11-5 11 0',
    grant: 'M8 1.5l5.5 2v4c0 3.5-2.5 6-5.5 7c-3-1-5.5-3.5-5.5-7v-4zM5.8 8l1.6 1.6l2.8-3.2',
    cloud: CLOUD,
    cloudRequest: CLOUD,
    expand: 'M6 3.5L10.5 8L6 12.5',
    collapse: 'M10 3.5L5.5 8L10 12.5',
    credential: 'M5 8a3 3 0 1 0 0 6a3 3 0 1 0 0-6M7.2 8.8L14 2M11.5 4.5l2 2',
  };
</script>

<script lang="ts">
  let { name }: { name: string } = $props();
</script>

<svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
  <path d={Object.hasOwn(paths, name) ? paths[name] : paths.object} />
</svg>
