<script lang="ts">
  import FirstSteps from '../overview/FirstSteps.svelte';
  import Summaries from '../overview/Summaries.svelte';
</script>

<div class="page">
  <h1>Applications</h1>
  <Summaries layer="application">
    {#snippet empty()}<FirstSteps />{/snippet}
  </Summaries>
</div>
