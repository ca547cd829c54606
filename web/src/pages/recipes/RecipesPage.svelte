<script lang="ts">
  import Loaded from '../../components/Loaded.svelte';
  import { address } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { live } from '../catalog/live.svelte.ts';
  import RecipeDetails from './RecipeDetails.svelte';
  import { groupCopies, readRecipes, REGISTRATIONS } from './recipes.ts';
  import RecipeTable from './RecipeTable.svelte';

  const all = live((signal) => readRecipes(api, signal), REGISTRATIONS);
  const id = $derived(address.get('id'));
  const recipe = $derived(all.value?.recipes.find((other) => other.id === id));
</script>

{#key id}
  {#if id}
    <Frame title="Recipes" item={recipe ? `${recipe.name} for ${recipe.type}` : 'Recipe'}>
      <Loaded query={all}>
        {#if recipe}
          <RecipeDetails {recipe} copies={groupCopies(all.value!.recipes).find((group) => group.includes(recipe))!} />
        {:else}
          <p class="notice">This recipe is not registered, or you may not see it.</p>
        {/if}
      </Loaded>
    </Frame>
  {:else}
    <Frame
      title="Recipes"
      about="The templates that provision resources, in the environments and packs that you may see."
    >
      <Loaded query={all}>
        {#snippet children({ recipes })}<RecipeTable {recipes} />{/snippet}
      </Loaded>
    </Frame>
  {/if}
{/key}
