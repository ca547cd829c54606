<!-- @component Shows the log of one operation, and says how it has ended. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Operation } from '../api/types.gen.ts';
  import OperationLog from './OperationLog.svelte';

  /** `success` replaces the sentence for an operation that has succeeded. */
  let { operation, success }: { operation: string; success?: Snippet } = $props();
  let result: Operation | undefined = $state.raw();
</script>

<div aria-live="polite">
  {#if result?.status === 'Succeeded'}
    <p>
      {#if success}{@render success()}{:else}The operation has succeeded.{/if}
    </p>
  {:else if result}
    <p class="notice error" role="alert">The operation has not succeeded: {result.error?.message ?? result.status}</p>
  {/if}
</div>
<OperationLog {operation} onend={(ended) => (result = ended)} />
