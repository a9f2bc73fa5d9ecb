// The identity and ledger pages in Chromium.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

test.skipIf(!hasChromium)('manages access and verifies its record in the browser', async () => {
  await using service = await serveInProcess({ apps: ['ledger'] })
  const root = { name: 'root', password: 'correct horse' }
  await service.call('user create', { ...root, id: 'root', role: ['admin'] })
  await using ui = await openInspector(
    { url: service.url, token: (await service.call('login', root)).token },
    'users',
  )
  const { page } = ui
  const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click()
  const submit = async (button, fields) => {
    for (const [label, value] of Object.entries(fields))
      await page.getByLabel(label, { exact: true }).fill(value)
    await click(button)
  }
  const shows = async (text) => {
    await page.getByText(text).first().waitFor()
    expect(await ui.axe()).toEqual([])
  }

  await submit('Create user', { Name: 'ada', Password: 'another password' })
  await click('ada', 'link')
  await submit('Ban', { 'Reason for a ban': '<img src=x>' })
  await shows('Banned: <img src=x>')
  await ui.goto('users?tab=tokens')
  await submit('Create token', { Name: 'ci' })
  const token = await page.getByLabel('Your token').inputValue()
  await ui.goto('users?tab=policies')
  await submit('Add policy', {
    Name: 'safety',
    'Cedar statements': 'forbid (principal, action == Action::"kill", resource);',
  })
  await shows('Statements of safety')
  await ui.goto('users?tab=secrets')
  await submit('Store secret', { Name: 'warehouse', Value: 'swordfish' })
  await shows('warehouse')

  const [ban] = await service.call('ledger list', { kind: 'user ban' }, token)
  await ui.goto('ledger')
  await shows('Signatures verified in this browser')
  await service.call('ledger note', { text: 'after the first checkpoint' })
  await click(`#${ban.index}`, 'link')
  await shows('"reason": "<img src=x>"')
  await ui.goto('ledger?tab=file')
  const [download] = await Promise.all([page.waitForEvent('download'), click('Export')])
  const text = readFileSync(await download.path(), 'utf8')
  for (const [content, verdict] of [
    [text, 'The file is intact'],
    [text.replace('after the first checkpoint', 'before the first checkpoint'), 'an entry was edited'],
  ]) {
    await page
      .getByLabel('Export or proof')
      .setInputFiles({ name: 'ledger.jsonl', mimeType: 'text/plain', buffer: Buffer.from(content) })
    await click('Verify')
    await page.getByText(verdict).waitFor()
  }

  await ui.goto('account')
  await submit('Change password', { 'Current password': root.password, 'New password': 'battery staple' })
  await page.getByRole('cell', { name: 'ci', exact: true }).waitFor({ state: 'detached' })
  await shows('Signed in as root')
  await expect(service.call('ledger list', {}, token)).rejects.toMatchObject({ code: 'auth-required' })
  expect(ui.errors).toEqual([])
})
