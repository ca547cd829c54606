<!-- @component Asks for credentials after the server has rejected a request. -->
<script lang="ts">
  import { query } from '../api/query.svelte.ts';
  import Command from '../components/Command.svelte';
  import { listIssuers, startSignIn } from './oidc.ts';
  import { session, setToken } from './session.svelte.ts';

  let token = $state('');
  const issuers = query(async (signal) => (session.proxied ? [] : listIssuers(signal)));

  function signIn(issuer: string) {
    startSignIn(issuer).catch((error: Error) => (session.signInFailure = error.message));
  }
</script>

<form
  class="card"
  onsubmit={(event) => {
    event.preventDefault();
    setToken(token.trim());
  }}
>
  <h1>Sign in</h1>
  {#if session.signInFailure}
    <p class="notice error" role="alert">{session.signInFailure}</p>
  {:else if session.hasToken || !issuers.value?.length}
    <p class="notice">{session.rejection}</p>
  {/if}
  {#each issuers.value ?? [] as issuer (issuer)}
    <p>
      <button type="button" class="primary" title={issuer} onclick={() => signIn(issuer)}>
        Sign in with {new URL(issuer).host}
      </button>
    </p>
  {/each}
  <p>To open this page with the credentials of the command line, run:</p>
  <Command text="radial dashboard" />
  <p>Or enter a bearer token that the API accepts. It is stored only in this tab.</p>
  <div class="row">
    <label>Token <input type="password" autocomplete="off" required pattern="\s*[!-~]+\s*" bind:value={token} /></label>
    <button class={{ primary: !issuers.value?.length }}>Sign in</button>
  </div>
</form>

<style>
  form {
    width: min(560px, 92vw);
    margin: 48px auto;
  }
</style>
