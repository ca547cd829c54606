import type { Page } from '@playwright/test';
import { ControlPlane } from './controlplane.ts';
import { expect, expectAccessible, test } from './fixtures.ts';

const GROUP = '/planes/radius/local/resourceGroups/shop';
const ENVIRONMENT = `${GROUP}/providers/Applications.Core/environments/production`;
const params = { 'api-version': '2023-10-01-preview' };
const idOf = (name: string) => `${GROUP}/providers/Applications.Core/extenders/${name}`;
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

test.use({ ignoreHTTPSErrors: true });

let server: ControlPlane;

test.beforeAll(async ({ stack }) => {
  server = new ControlPlane(stack, 'plans');
  await server.start();
  await server.send('PUT', GROUP, {});
  const compute = { kind: 'kubernetes', namespace: 'plans' };
  await server.send('PUT', ENVIRONMENT, { properties: { compute, approval: 'Destructive' } });
  for (const [account, role] of Object.entries({ approver: 'Approver', reader: 'Reader' })) {
    const properties = { principal: { kind: 'serviceAccount', name: `plans/${account}` }, role };
    await server.send('PUT', `${GROUP}/providers/System.Authorization/roleAssignments/${account}`, { properties });
  }
});

test.afterAll(() => server.stop());

/** Creates a resource, and asks as root for its deletion, which then waits for approval. */
async function requestDeletion(name: string) {
  await server.send('PUT', idOf(name), { properties: { environment: ENVIRONMENT, resourceProvisioning: 'manual' } });
  const read = async () => (await server.send('GET', idOf(name))).properties.provisioningState;
  await expect.poll(read).toBe('Succeeded');
  const response = await server.api.delete(idOf(name), { params });
  expect((await response.json()).error.code).toBe('ApprovalRequired');
}

async function decide(page: Page, decision: string, comment: string) {
  await button(page, decision).click();
  await page.getByRole('dialog').getByLabel('Comment').fill(comment);
  await page.getByRole('dialog').getByRole('button', { name: decision }).click();
}

test('a second person approves a deletion, and its author applies it', async ({ page, context }) => {
  await server.signIn(page, 'approver');
  await requestDeletion('orders');
  await page.getByRole('link', { name: '1 plan waits for approval' }).click();
  await expect(page.getByRole('row', { name: /Deletion of orders/ })).toContainText('Waiting for approval');
  await expect(page.getByRole('row', { name: /Deletion of orders/ })).toContainText(/It deletes \S+ orders/);
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Deletion of orders' }).click();
  await expect(page.getByRole('list', { name: 'Effects' }).first()).toContainText(/deletes \S+ orders/);
  await expectAccessible(page);
  const address = new URL(page.url()).search;

  const other = await context.newPage();
  for (const [account, reason] of Object.entries({ reader: /Approver/, root: /author|second person/ })) {
    await server.signIn(other, account, address);
    await expect(button(other, 'Approve')).toHaveAccessibleDescription(reason);
    await expect(button(other, 'Approve')).toBeDisabled();
    if (account === 'reader') await button(other, 'Sign out').click();
  }

  await decide(page, 'Approve', '<b>It is backed up.</b>');
  await expect(other.getByText('<b>It is backed up.</b>')).toBeVisible();
  expect((await server.api.get(idOf('orders'), { params })).status()).toBe(200);
  await button(other, 'Apply').click();
  await other.getByRole('dialog').getByRole('button', { name: 'Apply' }).click();
  await expect(page.getByRole('status').filter({ hasText: 'Applied' })).toBeVisible();
  await expect(page.getByText('The operation has succeeded.')).toBeVisible();
  await expect.poll(async () => (await server.api.get(idOf('orders'), { params })).status()).toBe(404);
});

test('a rejected deletion stays refused', async ({ page }) => {
  await requestDeletion('invoices');
  await server.signIn(page, 'approver', '?page=plans');
  await page.getByRole('link', { name: 'Deletion of invoices' }).click();
  await decide(page, 'Reject', 'We need it.');
  await expect(page.getByText('Rejected by', { exact: true })).toBeVisible();
  await expect(button(page, 'Apply')).toBeHidden();
  const response = await server.api.delete(idOf('invoices'), { params });
  expect((await response.json()).error.code).toBe('PlanRejected');
});
