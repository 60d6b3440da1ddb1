// The OpenID provider of oidc_test.py: node provider.js PORT KEY_NAME...
//
// It listens on loopback, at a free port if PORT is 0, and prints its issuer URL. Each name stands
// for one key for ES256 and one for RS256, which are kept in the working directory. All keys are
// published, and those of the first name sign. Anybody may log in under any name.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

import Provider from 'oidc-provider';

const KEY_TYPES = {
  ES256: ['ec', { namedCurve: 'P-256' }],
  RS256: ['rsa', { modulusLength: 2048 }],
};
const [port, ...names] = process.argv.slice(2);

function keyOf(name, alg) {
  const kid = `${name}-${alg}`;
  const file = `${kid}.json`;
  if (!existsSync(file)) {
    const { privateKey } = generateKeyPairSync(...KEY_TYPES[alg]);
    writeFileSync(file, JSON.stringify(privateKey.export({ format: 'jwk' })));
  }
  return { ...JSON.parse(readFileSync(file)), kid, alg, use: 'sig' };
}

// A client asks for the resource urn:AUDIENCE:ALGORITHM. Only the backend gets the service scope.
function getResourceServerInfo(context, resource, client) {
  const [, audience, alg] = resource.split(':');
  return {
    audience,
    scope: client.clientId === 'backend' ? 'homeport:service' : 'chat',
    accessTokenFormat: 'jwt',
    jwt: { sign: { alg, kid: `${names[0]}-${alg}` } },
  };
}

const server = createServer().listen(Number(port), '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
const provider = new Provider(issuer, {
  clients: [
    { client_id: 'app', token_endpoint_auth_method: 'none', redirect_uris: [`${issuer}/done`] },
    {
      client_id: 'backend',
      client_secret: 'secret of the backend',
      token_endpoint_auth_method: 'client_secret_post',
      grant_types: ['client_credentials'],
      response_types: [],
      redirect_uris: [],
    },
  ],
  cookies: { keys: [randomUUID()] },
  jwks: { keys: names.flatMap((name) => Object.keys(KEY_TYPES).map((alg) => keyOf(name, alg))) },
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: { enabled: true, getResourceServerInfo },
  },
});
server.on('request', provider.callback());
console.log(`issuer ${issuer}`);
