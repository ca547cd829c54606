<!-- @component A button that changes something. It asks first, and is disabled unless the user's roles allow it. -->
<script lang="ts">
  import { flushSync, type Snippet } from 'svelte';
  import { SYSTEM } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { Permissions } from '../api/types.gen.ts';
  import { api, topology } from '../shell/session.svelte.ts';
  import Failure from './Failure.svelte';

  interface Props {
    label: string;
    question: string;
    /** The id for which the user needs the verb. Without them, only `unavailable` disables the button. */
    id?: string;
    verb?: 'operate' | 'write' | 'delete' | 'govern';
    /** Emphasizes the button among others. */
    primary?: boolean;
    /** If set, the button is disabled, and this text says why. */
    unavailable?: string;
    /** Decides whether to ask, for example by validating a form. */
    ready?: () => boolean;
    run: () => Promise<unknown>;
    /** The consequences, which are shown below the question. They are read anew each time that it is asked. */
    children?: Snippet;
  }
  let { label, question, id, verb, primary, unavailable, ready, run, children }: Props = $props();

  const uid = $props.id();
  const target = $derived(id);
  const permissions = query(
    async (signal): Promise<Pick<Permissions, 'denied'>> =>
      target ? api.json(`${SYSTEM}/permissions`, { query: { id: target }, signal }) : { denied: {} },
    () => topology.snapshots,
  );
  const reason = $derived(unavailable || permissions.value?.denied[verb ?? ''] || permissions.error?.message);
  let dialog: HTMLDialogElement;
  let error: Error | undefined = $state.raw();
  let running = $state(false);
  let open = $state(false);
  let asked = false;

  // An action often removes its own button. The focus then moves to the surrounding region instead of getting lost.
  $effect(() => {
    const regions = [dialog.closest<HTMLElement>('[tabindex]'), dialog.closest<HTMLElement>('aside, main')];
    return () => {
      for (const region of regions) {
        if (asked && document.activeElement === document.body) region?.focus({ preventScroll: true });
      }
    };
  });

  function ask() {
    [error, asked] = [undefined, true];
    if (ready && !ready()) return;
    flushSync(() => (open = true)); // The dialog gives the focus to its first control.
    dialog.showModal();
  }

  async function confirm() {
    running = true;
    try {
      await run();
      dialog?.close();
    } catch (failure) {
      error = failure as Error;
    }
    running = false;
  }
</script>

<span class="action">
  <button
    type="button"
    class={{ danger: verb === 'delete', primary }}
    disabled={!permissions.value || Boolean(reason)}
    aria-describedby={reason ? `${uid}-reason` : undefined}
    onclick={ask}
  >
    {label}
  </button>
  {#if reason}<small class="muted" id="{uid}-reason">{reason}</small>{/if}
</span>
<dialog bind:this={dialog} aria-labelledby="{uid}-question" onclose={() => (open = dialog?.open)}>
  <h2 id="{uid}-question">{question}</h2>
  {#if open}{@render children?.()}{/if}
  {#if error}<Failure {error} />{/if}
  <div class="row end">
    <button type="button" onclick={() => dialog.close()}>Go back</button>
    <button type="button" class={verb === 'delete' ? 'danger' : 'primary'} disabled={running} onclick={confirm}>
      {label}
    </button>
  </div>
</dialog>
