import { expect, test } from 'vitest';
import { sourceOf, versionOf, withShortDigest } from './versions.ts';

const [A, B] = ['a', 'b'].map((digit) => `@sha256:${digit.repeat(64)}`);

test.each([
  ['a tag', ['example.com/shop/web:1.6'], '1.6'],
  ['no tag, and a registry with a port', ['localhost:5000/shop-web'], 'latest'],
  ['a digest', [`example.com/web${A}`], '@aaaaaaa'],
  ['a tag with its digest', [`example.com/web:1.6${A}`], '1.6'],
  ['an image with another name', ['docker.io/library/nginx:1.27'], 'nginx:1.27'],
  ['a digest of an image with another name', [`nginx${A}`], 'nginx@aaaaaaa'],
  ['a rollout', ['web:1.5', 'web:1.6'], '1.5 → 1.6'],
  ['two rollouts at once', ['web:1.4', 'web:1.5', 'web:1.6'], '1.4, 1.5 → 1.6'],
  ['a rollout of the same tag', [`web:main${A}`, `web:main${B}`], 'main@aaaaaaa → main@bbbbbbb'],
  ['a rollout of an image with another name', ['nginx:1.26', 'nginx:1.27'], 'nginx:1.26 → 1.27'],
  ['a rollout to another image', ['web:1.6', 'debug:1'], 'web:1.6 → debug:1'],
  ['tags that end with the name of their service', ['demo:2.1-web', 'demo:2.2-web'], '2.1 → 2.2'],
  ['pods that use a mirror', ['mirror.example.com/web:1.6', 'example.com/web:1.6'], '1.6'],
])('the version of %s', (_, images, want) => {
  expect(versionOf({ container: 'app', image: images.at(-1)!, earlier: images.slice(0, -1) }, 'web')).toBe(want);
});

test.each([
  ['file:///recipes/redis/template.json', 'redis', ''],
  ['file:///recipes/queue.json', 'queue', ''],
  ['registry.example.com:5000/recipes/postgres:1.2', 'postgres', '1.2'],
  [`oci://example.com/charts/valkey${A}`, 'valkey', '@aaaaaaa'],
  [`builtin:postgresql${A}`, 'postgresql', '@aaaaaaa'],
  ['git::https://example.com/modules.git', 'modules', ''],
  ['', '', ''],
])('the source of the recipe %s', (path, name, version) => {
  expect(sourceOf(path)).toEqual({ name, version });
});

test('a reference keeps the start of its digest', () => {
  expect(withShortDigest(`example.com/redis:1${A}`)).toBe('example.com/redis:1@sha256:aaaaaaaaaaaa…');
  expect(withShortDigest('example.com/redis:1')).toBe('example.com/redis:1');
});
