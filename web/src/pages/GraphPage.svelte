<script lang="ts">
  import { topology } from '../shell/session.svelte.ts';
</script>

<div class="page">
  <h1>Graph</h1>
  <p>{topology.nodes.size} nodes</p>
</div>
