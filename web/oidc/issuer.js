// Runs a real OIDC issuer for the Go package oidctest. The argument is the JSON of that package's Options.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import Provider from 'oidc-provider';

const options = JSON.parse(process.argv[2]);
const [, host, port] = /^(.*):(\d+)$/.exec(options.Listen);
const server = createServer({ cert: readFileSync(options.CertFile), key: readFileSync(options.KeyFile) });
await once(server.listen(Number(port), host || undefined), 'listening');
const url = options.URL || `https://${host}:${server.address().port}`;

const provider = new Provider(url, {
  clients: options.Clients.map((client) => ({
    client_id: client.ID,
    ...(client.Secret ? { client_secret: client.Secret } : { token_endpoint_auth_method: 'none' }),
    // The redirect URIs of a native client match with any port.
    application_type: client.RedirectURIs?.[0].startsWith('http:') ? 'native' : 'web',
    redirect_uris: client.RedirectURIs ?? [],
    response_types: client.RedirectURIs ? ['code'] : [],
    grant_types: [
      'refresh_token',
      ...(client.RedirectURIs ? ['authorization_code'] : []),
      ...(client.Device ? ['urn:ietf:params:oauth:grant-type:device_code'] : []),
    ],
  })),
  findAccount(_, email) {
    const user = options.Users.find((user) => user.Email === email);
    const claims = () => ({ sub: email, email, email_verified: true, groups: user.Groups ?? [] });
    return user && { accountId: email, claims };
  },
  claims: { email: ['email', 'email_verified'], groups: ['groups'] },
  conformIdTokenClaims: false,
  cookies: { keys: [randomUUID()] },
  features: { deviceFlow: { enabled: true } },
  jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
  pkce: { required: () => true },
  rotateRefreshToken: true,
});

// The issuer's pages would load a font from the internet.
provider.use(async (context, next) => {
  await next();
  context.set('Content-Security-Policy', "default-src 'self' 'unsafe-inline'");
});
provider.on('grant.success', (context) => console.log('granted', context.oidc.params.grant_type));
for (const event of ['server_error', 'authorization.error', 'grant.error']) {
  provider.on(event, (_, error) => console.log(event, error.message, error.error_detail ?? error.error_description));
}
server.on('request', provider.callback());
console.log('ready at', url);
