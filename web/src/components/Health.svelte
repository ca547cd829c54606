<!-- @component Shows a health or a provisioning state with a symbol and a word, so that it does not depend on colour. -->
<script lang="ts" module>
  const states = {
    good: ['ready', 'succeeded', 'connected'],
    busy: ['progressing', 'accepted', 'updating', 'deleting', 'deploying', 'updateinprogress', 'pending', 'waiting'],
    drift: ['drifted'],
    plan: ['waitingforapproval'],
    warn: ['degraded', 'partiallyready'],
    bad: ['failed', 'canceled', 'unavailable', 'disconnected', 'expired'],
  };
  const tones = new Map(Object.entries(states).flatMap(([tone, values]) => values.map((value) => [value, tone])));

  /** Returns the class that colours a health or a state. */
  export function toneOf(value: string): string {
    return tones.get(value.toLowerCase()) ?? 'muted';
  }
</script>

<script lang="ts">
  import Icon from './Icon.svelte';

  interface Props {
    value: string;
    label?: string;
    /** Omits the colour of a success that does not mean that all is well. */
    plain?: boolean;
    /** Leaves the word to screen readers. */
    quiet?: boolean;
  }
  let { value, label = value, plain, quiet }: Props = $props();
  const tone = $derived(toneOf(value));
</script>

<span class="health {plain && tone === 'good' ? 'muted' : tone}">
  <Icon name={tone} /> <span class={{ 'visually-hidden': quiet }}>{label}</span>
</span>
