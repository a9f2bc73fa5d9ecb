// Voting from the command line with one's own key, and in the browser.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { config, seed } from '../../../actors/governance/demo.ts'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { runCli, serveInProcess } from '../../support/serve.ts'
import { temporaryFolder } from '../ledger/support.ts'

test('signs a ballot and verifies the result offline', async () => {
  await using service = await serveInProcess({ apps: ['governance'] })
  const cli = async (args, input?) => {
    const { code, stdout, stderr } = await runCli(args, {
      input,
      env: { TROUPE_URL: service.url, TROUPE_TOKEN: service.token },
    })
    expect({ code, stderr }).toMatchObject({ code: 0 })
    return stdout
  }
  const key = join(temporaryFolder(), 'ada.key')
  await cli(['voter', 'keygen', key])
  await cli(['voter', 'add', 'ada', '--key', `${key}.pub`])
  const { id } = await service.call('proposal create', { title: 'Größer\u202e\n', voter: ['ada'] })
  const exported = await cli(['proposal', 'export', id])
  writeFileSync(`${key}.json`, `\ufeff${exported.replaceAll('\n', '\r\n')}`, 'utf16le')
  const ballot = await cli(['ballot', 'sign', `${key}.json`, key, 'yes', '--reason', 'schön'])
  expect(await cli(['ballot', 'submit', '-'], ballot)).toContain('passed: 1 of 1 voted yes')
  const record = JSON.stringify(await service.call('proposal export', { id }))
  expect(await cli(['proposal', 'verify', '-'], record)).toContain('Verified as passed')
})

test.skipIf(!hasChromium)('proposes, votes and recounts in the browser', async () => {
  await using service = await serveInProcess({ apps: ['governance'], config: { governance: config } })
  await seed(service)
  await using ui = await openInspector(service, 'proposals')
  const { page } = ui
  const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click()
  const field = (label) => page.getByLabel(label, { exact: true })
  const shows = async (text) => {
    await page.getByText(text).first().waitFor()
    expect(await ui.axe()).toEqual([])
  }

  await shows('Add a second region')
  await click('New proposal')
  await field('Title').fill('<img src=x>')
  await field('Rule').selectOption('quadratic')
  await click('Open the vote')
  await field('Choice').selectOption('yes')
  await field('Votes').fill('11')
  await click('Cast ballot')
  await shows('it costs 121 credits')
  await field('Votes').fill('3')
  await click('Cast ballot')
  await page.getByText('4 for and 0 against').waitFor()
  await page.getByText('passed', { exact: true }).waitFor()
  await click('Recount on every node')
  await page.getByText(/^Verified on/).waitFor()

  await ui.goto('proposals?tab=voters')
  await shows('budget-policy')
  await field('Name').fill('ada')
  await click('Propose voter')
  await field('Choice').selectOption('yes')
  await click('Cast ballot')
  await shows('passed, execution done')
  await ui.goto('proposals?tab=contracts')
  await shows('no-objections')
  await ui.goto('proposals?tab=policy')
  await field('Actor path').fill('bank/ada')
  await field('Message name').fill('withdraw')
  await click('Check')
  await shows('not in a cluster')
  expect(ui.errors).toEqual([])
})
