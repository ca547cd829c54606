<!-- @component Shows the Recipe for a request. It can be copied once the server has found nothing wrong with it. -->
<script lang="ts">
  import Command from '../../components/Command.svelte';
  import { shellCommand } from '../../components/commands.ts';
  import type { Field } from '../../forms/field.svelte.ts';
  import { recipeManifest, secretNameOf, type ResourceRequest } from '../../forms/resource.ts';

  interface Props {
    /** The request without its sensitive values. */
    request: ResourceRequest;
    /** The fields of the type's properties and of the recipe's parameters. */
    fields: Field[];
    problems: string[];
    /** Whether the server has answered for this request. */
    checked: boolean;
  }
  let { request, fields, problems, checked }: Props = $props();

  // Anyone who can read a Recipe sees its parameters, so it takes the sensitive ones from a Secret.
  const sensitive = $derived(fields.filter((field) => field.all().some((f) => f.sensitive && f.text)));
  const secrets = $derived(
    sensitive.filter((f) => f.kind === 'string' && /^\w[-\w]*$/.test(f.name)).map((f) => f.name),
  );
  const reasons = $derived([
    ...problems,
    ...sensitive
      .filter(({ name }) => !secrets.includes(name))
      .map(
        ({ name, key }) =>
          `${name || key}: It is sensitive. Leave it out here, and add it to the Recipe with parametersFrom.`,
      ),
  ]);
  const literals = $derived(secrets.map((name) => `--from-literal=${name}=VALUE`));
</script>

<section class="card" aria-label="Recipe manifest">
  <strong>The Recipe for your chart</strong>
  <p class="muted">Add this manifest to your chart or apply it with kubectl. Its namespace decides the group.</p>
  <Command text={recipeManifest(request, secrets)} what="the Recipe" yaml incomplete={!checked || reasons.length > 0} />
  <div aria-live="polite">
    {#if reasons.length}
      <div class="notice">
        It would not work yet:
        <ul aria-label="Problems">
          {#each reasons as reason, i (i)}<li>{reason}</li>{/each}
        </ul>
      </div>
    {:else}
      <p class="muted">
        {checked ? 'The server has found no mistake in it.' : 'It can be copied once the server has checked it.'}
      </p>
    {/if}
  </div>
  {#if secrets.length}
    <p>It waits for this Secret in its namespace, so that it contains no sensitive value:</p>
    <Command
      text={shellCommand('kubectl', 'create', 'secret', 'generic', secretNameOf(request), ...literals)}
      what="the command"
      incomplete={!request.name}
    />
  {/if}
</section>

<style>
  section {
    position: sticky;
    top: 12px;
  }
  ul {
    margin: 4px 0 0;
    padding-left: 20px;
  }
</style>
