import { ControlPlane } from './controlplane.ts';
import { expect, expectAccessible, test } from './fixtures.ts';

const SETTINGS = {
  ANKKA_CLOUD_PROVIDER: 'gcp',
  ANKKA_CLOUD_ACCOUNT: 'acme-test',
  ANKKA_CLOUD_LOCATION: 'europe-west2',
  ANKKA_CLOUD_KMS_KEY: '',
  ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND: '2m',
  ANKKA_CLOUD_ROTATION_GRACE: '1h',
  ANKKA_OBJECT_STORAGE: 'cloud',
  ANKKA_PROJECT_SECRETS: 'cluster',
  ANKKA_BACKUPS: 'none',
  ANKKA_KEYRING: 'local',
  ANKKA_OBJECT_STORAGE_NAME_PREFIX: 'acme',
  RADIAL_PROVIDER_INSTALLATION: 'acme',
};

test('a server without services says how to enable them', async ({ page }) => {
  await page.goto('?page=services');
  await expect(page.getByText('Services are disabled on this server.')).toBeVisible();
  await expect(page.getByText('applications do not need them')).toBeVisible();
});

test.describe('with an operator and a provider', () => {
  test.describe.configure({ mode: 'serial' });
  test.use({ ignoreHTTPSErrors: true });

  // A project's namespace outlives it, so each run on a reused stack has a project of its own.
  const project = `shop${Date.now().toString(36)}`;
  let plane: ControlPlane;

  test.beforeAll(async ({ stack }) => {
    for (const kind of ['ankkaproject', 'ankkaservice', 'cloudresource']) {
      await stack.kubectl('apply', '--server-side', '-f', `installation/ankka/crd/${kind}.yaml`);
    }
    plane = new ControlPlane(stack, 'services-page', SETTINGS);
    await plane.start();
    for (const program of ['radial-operator', 'radial-provider-scripted']) {
      plane.run(program, '--health-listen=0', '--metrics-listen=0');
    }
    await plane.send('POST', '/organizations/acme', { owner: plane.principal('member') });
    await plane.send('POST', `/projects/${project}`, { organization: 'acme' });
  });
  test.afterAll(() => plane.stop());

  test('a new service appears, becomes ready, and is in the graph with its cloud resources', async ({ page }) => {
    await plane.signIn(page, 'root', '?page=services');
    await expect(page.getByRole('table', { name: 'Projects' })).toContainText(project);
    const env = [{ name: 'PAYMENT_KEY', value: 'value-of-the-variable' }];
    const service = { image: 'registry.example/reports:1.4', env, provisionObjectStorage: true };
    await plane.send('PUT', `/services/${project}/reports`, { name: 'reports', service });
    await expect(page.getByRole('row', { name: 'reports' })).toContainText(
      /Ready.*1 of 1 ready.*credential generation 1/,
    );
    await expectAccessible(page);

    await page.getByRole('link', { name: 'reports' }).click();
    await expect(page.getByText('PAYMENT_KEY')).toBeVisible();
    await expect(page.getByRole('region', { name: 'Bucket' })).toContainText(`acme-${project}-reports`);
    await expect(page.getByRole('table', { name: 'History' })).toContainText('Applied');
    for (const action of ['pause', 'resume', 'restart'])
      await plane.send('POST', `/services/${project}/reports/${action}`);
    const actions = page.getByRole('table', { name: 'History' }).locator('td:nth-child(2)');
    await expect(actions).toHaveText(['restart', 'resume', 'pause', 'apply']);
    expect(await page.content()).not.toContain('value-of-the-variable');
    await expectAccessible(page);

    await page.getByRole('link', { name: 'Show it in the graph' }).click();
    for (const type of ['services', 'buckets', 'credentials', 'CloudResource']) {
      await expect(
        page.locator(`[data-node-id*="ankka-${project}/" i][data-node-id*="/${type}/" i]`).first(),
      ).toBeVisible();
    }
  });

  test('a member without a role sees the rotation of the credential', async ({ page, stack }) => {
    await plane.signIn(page, 'member', `?page=services&id=${project}/reports`);
    const credential = page.getByRole('region', { name: 'Credential' });
    await expect(credential).toContainText(/Requested\s*Generation 1\s*In use\s*Generation 1/);
    const rotate = (generation: number) => {
      const patch = JSON.stringify({ spec: { storageCredentialGeneration: generation } });
      return stack.kubectl('-n', `ankka-${project}`, 'patch', 'ankkaservice', 'reports', '--type=merge', '-p', patch);
    };
    await rotate(2);
    await expect(credential).toContainText(/Requested\s*Generation 2\s*In use\s*Generation 2/);

    await page.getByRole('link', { name: project }).click();
    await expect(page.getByRole('table', { name: 'Services' })).toContainText('credential generation 2');
    await rotate(3);
    await expect(page.getByRole('table', { name: 'Services' })).toContainText('credential generation 3');
    await expect(page.getByText('This page may not update automatically')).toBeHidden();
  });
});
