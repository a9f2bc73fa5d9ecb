// An operator finds the runs that wait for a decision, and ends them, by commands and on the pages.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineApp, defineCron, defineWorkflow, Fault } from 'troupe'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { decisionsApp } from './decisions-app.ts'

async function startOrders(service, order, inputs) {
  for (const [key, how] of Object.entries(inputs)) await service.node.entity(order, key).ask('start', how)
}

const numbered = (prefix, count, how) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}${index}`, how]))
const statusOf = async (service, run) => (await service.call('workflow show', { run })).status
const stuckTotal = async (service) => (await service.call('stuck ls')).total

test('runs that wait for a decision are stuck work in every report, also after a restart', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-decisions-'))
  const { apps, order, bank } = decisionsApp()
  const options = { apps, data: folder.path, log: false }
  {
    await using first = await serveInProcess(options)
    await startOrders(first, order, {
      ...numbered('o', 12, 'lost'),
      kept: 'kept',
      idle: 'wait',
      held: 'wait',
    })
    await first.call('workflow pause', { run: 'order/held' })
    await expect.poll(() => first.node.entityManager.stuck.count).toBe(13)
  }
  await using service = await serveInProcess(options)
  await expect.poll(async () => await (await service.fetch('/metrics')).text()).toMatch(/stuck_items\S* 13/)
  expect(JSON.stringify(await service.call('service check'))).toContain('(items: 13)')
  const pages = await Promise.all([0, 5, 10].map((offset) => service.call('stuck ls', { limit: 5, offset })))
  expect(pages.map(({ total }) => total)).toEqual([13, 13, 13])
  expect(new Set(pages.flatMap(({ items }) => items.map(({ path }) => path))).size).toBe(13)

  bank.isDown = false
  expect(await service.call('stuck retry')).toMatchObject({ count: 0 })
  await service.call('workflow resume', { run: 'order/o0', forget: true })
  await service.call('workflow delete', { run: 'order/kept' })
  await expect.poll(() => stuckTotal(service)).toBe(11)
  expect(bank.effects).toEqual(['release o0'])
})

test('a cancellation after a failure is kept, and an action that can change nothing says so', async () => {
  const { apps, order, mail, bank } = decisionsApp()
  await using service = await serveInProcess({ apps, log: false })
  await startOrders(service, order, { lost: 'lost', bug: 'bug' })
  await service.node.entity(mail, 'ada').ask('start')
  await expect.poll(() => stuckTotal(service)).toBe(2)
  await expect.poll(() => statusOf(service, 'mail/ada')).toBe('failed')
  bank.isDown = false
  for (const run of ['order/lost', 'order/bug']) {
    expect(await service.call('workflow cancel', { run })).toMatchObject({
      status: 'paused',
      fault: { code: 'step-uncertain' },
    })
    for (const action of ['retry', 'resume'])
      await expect(service.call(`workflow ${action}`, { run })).rejects.toThrow('needs the outcome of a step')
    const { decision } = await service.call('workflow show', { run })
    expect(decision).toEqual({
      step: 'charge',
      idempotencyKey: bank.keys.get(run.slice(6)),
      kind: 'undoable',
      mayEnd: true,
      mayRetry: false,
    })
    await service.call('workflow resume', { run, forget: true })
    await expect.poll(() => statusOf(service, run)).toBe('cancelled')
  }
  await service.call('workflow cancel', { run: 'mail/ada' })
  await expect(service.call('workflow retry', { run: 'mail/ada' })).rejects.toThrow('it was cancelled')
  expect(bank.effects).toEqual(['release lost', 'release bug'])
})

test('a bulk action applies to the keys that start with its filter', async () => {
  const { apps, order } = decisionsApp()
  await using service = await serveInProcess({ apps, log: false })
  const keys = ['a', 'ab', 'ab/1', 'ab/é', 'ab.', 'aa~z', 'ac', 'b', 'é', 'éa']
  await startOrders(service, order, Object.fromEntries(keys.map((key) => [key, 'wait'])))
  for (const key of [...keys, 'ab/', 'x'])
    expect((await service.call('workflow ls', { key })).total, key).toBe(
      keys.filter((one) => one.startsWith(key)).length,
    )
  expect(await service.call('workflow cancel', { type: 'order', key: 'ab/' })).toMatchObject({ matched: 2 })
  expect((await service.call('workflow ls', { status: 'running' })).total).toBe(keys.length - 2)
})

test.each([0, 1])(
  'commands find a passivated entity by a key with a slash, with %i workers',
  async (threads) => {
    const { apps, contact, bank } = decisionsApp()
    await using service = await serveInProcess({ apps, threads, historyKeepMs: 60_000, log: false })
    const ref = service.node.entity(contact, 'alpen/c17')
    await ref.ask('phone', '1')
    ref.tell('refuse', '2')
    await expect.poll(async () => (await service.call('dead')).kept).toBe(1)
    await expect.poll(() => service.node.runtime.cellAt(ref.path), { timeout: 10_000 }).toBeUndefined()
    const actor = 'contact/alpen/c17'
    expect(JSON.stringify(await service.call('state', { actor }))).toContain('"1"')

    bank.isDown = false
    expect((await service.call('dead', { replay: 'all' })).replayed).toHaveLength(1)
    await expect.poll(() => ref.ask('values')).toEqual(['1', '2'])
    await service.call('erase', { actor })
    expect(await ref.ask('values')).toEqual([])
  },
)

test.skipIf(!hasChromium)('an operator ends every kind of waiting run on the pages', async () => {
  const { apps, order, contact, bank } = decisionsApp()
  await using service = await serveInProcess({ apps, historyKeepMs: 60_000, log: false })
  await startOrders(service, order, {
    bug: 'bug',
    ...numbered('lost', 11, 'lost'),
    ...numbered('w', 3, 'wait'),
    w10: 'wait',
  })
  await using ui = await openInspector(service, 'overview')
  const { page } = ui
  const look = async (text: string, name: string) => {
    await page.getByText(text).first().waitFor()
    expect(await ui.axe(), name).toEqual([])
    if (process.env['TEST_SCREENSHOTS'] !== undefined)
      await ui.screenshot(join(process.env['TEST_SCREENSHOTS'], `${name}.png`))
  }
  const confirm = async (name: string) => {
    await page.getByRole('button', { name, exact: true }).click()
    await page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  }
  const decide = async (key: string, outcome: string, result?: string) => {
    await ui.goto(`run?path=order/${key}`)
    await page.getByText(bank.keys.get(key)).waitFor()
    await page.getByLabel('Outcome').selectOption(outcome)
    if (result !== undefined) await page.getByLabel('Result').fill(result)
    await look('Did the step take effect?', 'decision')
    await page.getByRole('button', { name: 'Decide' }).click()
    await expect.poll(() => statusOf(service, `order/${key}`)).toMatch(/completed|failed|cancelled/)
  }
  await look('Stuck work: 12', 'stuck')
  await page.getByText('12 items of stuck work').waitFor()
  await page.getByRole('button', { name: 'Next' }).click()
  await expect.poll(() => page.getByRole('table', { name: 'Stuck work' }).getByRole('row').count()).toBe(3)

  await ui.goto('run?path=order/bug')
  await confirm('Cancel')
  await page.getByText('The run is paused: The step "charge" may have taken effect').waitFor()
  await decide('bug', 'none')
  await decide('lost0', 'effect', '"r1"')
  bank.isDown = false
  await decide('lost1', 'again')
  expect(bank.effects).toEqual(['release bug', 'refund lost0 "r1"', 'release lost0', 'charge lost1'])

  await ui.goto('runs?type=order&status=running&key=w1')
  await look('2 workflow runs match', 'runs-by-key')
  await confirm('Cancel all')
  await page.getByText('Applied "cancel" to 2 runs').waitFor()
  expect((await service.call('workflow ls', { status: 'running' })).total).toBe(2)

  const ada = service.node.entity(contact, 'ada')
  await ada.ask('phone', 'first')
  await ui.goto('actor?path=contact/ada')
  const send = async (count: number) => {
    await page.getByRole('button', { name: 'Send', exact: true }).dblclick({ delay: 150 })
    await expect.poll(async () => (await ada.ask('values')).length).toBe(count)
  }
  await page.getByLabel('Message', { exact: true }).selectOption('phone')
  await page.locator('input[name=payload]').waitFor()
  await send(2)
  await page.getByLabel('Message', { exact: true }).selectOption('any')
  await page.locator('textarea[name=payload]').fill('0171234')
  await page.getByLabel('Send it as plain text').check()
  await send(3)
  expect(await ada.ask('values')).toEqual(['first', '', '0171234'])

  await ui.goto('journal?actor=contact/ada&at=1')
  await confirm('Revert to this state')
  await expect.poll(() => ada.ask('values')).toEqual(['first'])
  const [last] = (await service.call('inspector replay', { actor: 'contact/ada', from: 1, to: 10 })).slice(-1)
  expect(last).toMatchObject({ message: 'revert', caller: 'admin' })

  await ui.goto('console')
  await page.getByLabel('Console', { exact: true }).last().waitFor()
  await page.keyboard.type('top\n')
  await page.getByText('counter', { exact: true }).or(page.getByText(/PATH/)).first().waitFor()
  await page.keyboard.type('q')
  await page.getByText('^C').waitFor()
})

test.skipIf(!hasChromium)(
  'an operator ends a run behind an effect, a failing compensation and a hung step, and pauses a schedule',
  async () => {
    const refunds: unknown[] = []
    const payout = defineWorkflow('payout', async (flow, how: string) => {
      await flow.step('debit', (): any => ({}), { compensate: ({ receipt }) => refunds.push(receipt.id) })
      if (how === 'paid') await flow.step('pay', () => 1)
      const options = { needsCompensation: false, retry: { attemptsMax: 1 } }
      if (how === 'hung') await flow.step('notify', () => new Promise(() => {}), options)
      throw new Fault('address-invalid', 'The mailbox does not exist')
    })
    const jobs = defineCron('jobs', { run() {} })
    const schedules = [{ definition: jobs, key: 'report', pattern: '30 3 * * *' }]
    const apps = [defineApp({ name: 'payouts', entities: [payout, jobs], schedules })]
    await using service = await serveInProcess({ apps, log: false })
    await startOrders(service, payout, { hung: 'hung', paid: 'paid', broken: 'broken' })
    await using ui = await openInspector(service, 'run?path=payout/paid')
    const { page } = ui
    async function choose(field: string, value: string, button: string, result?: string) {
      await page.getByLabel(field).selectOption(value)
      if (result !== undefined) await page.getByLabel('Result').fill(result)
      expect(await ui.axe()).toEqual([])
      if (process.env['TEST_SCREENSHOTS'] !== undefined)
        await ui.screenshot(join(process.env['TEST_SCREENSHOTS'], `choice-${value}.png`))
      await page.getByRole('button', { name: button }).click()
    }
    await choose('Outcome', 'end', 'Decide')
    await ui.goto('run?path=payout/broken')
    await choose('Outcome', 'corrected', 'Decide', '{"receipt":{"id":7}}')
    await ui.goto('run?path=payout/hung')
    await choose('Running step', 'notify', 'End the attempt')
    await choose('Outcome', 'undone', 'Decide')
    for (const key of ['paid', 'broken', 'hung'])
      await expect.poll(() => statusOf(service, `payout/${key}`)).toBe('failed')
    expect(refunds).toEqual([7])
    await ui.goto('schedules')
    await page.getByRole('button', { name: 'Pause' }).click()
    await page.getByRole('button', { name: 'Resume' }).waitFor()
  },
)
