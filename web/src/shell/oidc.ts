// Single sign-on with the authorization code flow. The server talks to the issuer, and this tab keeps the tokens.
import { Client, isTemporary } from '../api/client.ts';
import type { SignInGrant, SignInOptions, SignInStart, SignInTokens } from '../api/types.gen.ts';

/** The key of the bearer token in the tab's storage. */
export const TOKEN = 'radial.token';
/** The key of the grant that renews that token. */
export const RENEWAL = 'radial.renewal';
const PENDING = 'radial.signIn';

const redirectUri = new URL('.', location.href).href;
const server = new Client(redirectUri, (url, init) => fetch(url, init));

export async function listIssuers(signal: AbortSignal): Promise<string[]> {
  return (await server.json<SignInOptions>('/signin', { signal })).issuers;
}

/** Leaves for the issuer's page. */
export async function startSignIn(issuer: string) {
  const { url, state, verifier } = await server.json<SignInStart>('/signin/start', { query: { issuer, redirectUri } });
  sessionStorage.setItem(PENDING, JSON.stringify({ issuer, state, verifier, view: location.search }));
  location.assign(url);
}

/** If the issuer has sent the browser here, obtains the tokens and restores the address at which the sign-in began. */
export async function finishSignIn() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('state') || !(answer.has('code') || answer.has('error'))) return;

  const { issuer, state, verifier, view = '' } = JSON.parse(sessionStorage.getItem(PENDING) ?? '{}');
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, '', location.pathname + view);
  dispatchEvent(new PopStateEvent('popstate'));

  if (answer.get('state') !== state || (answer.get('iss') ?? issuer) !== issuer) {
    throw new Error('This sign-in did not begin in this tab. Sign in again.');
  }
  if (answer.has('error')) {
    throw new Error(`The issuer refused the sign-in: ${answer.get('error_description') ?? answer.get('error')}`);
  }
  await exchange({ issuer, code: answer.get('code')!, verifier, redirectUri });
}

let renewing: Promise<void> | undefined;

/**
 * Tries to replace a token that the server has rejected, and reports whether there is another one. Parallel requests
 * share one renewal, because an issuer may end the session when it sees a refresh token twice.
 */
export async function renew(rejected: string | null): Promise<boolean> {
  const grant = sessionStorage.getItem(RENEWAL);
  if (!grant) return false;
  if (sessionStorage.getItem(TOKEN) === rejected) {
    renewing ??= exchange(JSON.parse(grant))
      .catch((error) => {
        if (isTemporary(error)) throw error;
        sessionStorage.removeItem(RENEWAL);
      })
      .finally(() => (renewing = undefined));
    await renewing;
  }
  return sessionStorage.getItem(TOKEN) !== rejected;
}

async function exchange(grant: SignInGrant) {
  const { idToken, refreshToken } = await server.json<SignInTokens>('/signin/token', { method: 'POST', body: grant });
  sessionStorage.setItem(TOKEN, idToken);
  if (refreshToken) sessionStorage.setItem(RENEWAL, JSON.stringify({ issuer: grant.issuer, refreshToken }));
  else sessionStorage.removeItem(RENEWAL);
}
