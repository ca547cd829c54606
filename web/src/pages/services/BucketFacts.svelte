<!-- @component The entries of a description list for a bucket. -->
<script lang="ts">
  import type { Bucket } from './services.ts';
  import Status from './Status.svelte';

  let { bucket }: { bucket: Bucket } = $props();
</script>

<dt>Status</dt>
<dd><Status value={bucket.phase} detail={bucket.detail} /></dd>
{#each Object.entries( { Name: bucket.bucket, Endpoint: bucket.endpoint, Region: bucket.region } ) as [label, value] (label)}
  {#if value}
    <dt>{label}</dt>
    <dd>{value}</dd>
  {/if}
{/each}
