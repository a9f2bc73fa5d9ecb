// Invalid input produces a fault with a hint and leaves the node healthy.
import { expect, test } from 'vitest'
import { openConsole } from './fixtures/test-console.ts'
import { hostileText } from './fixtures/actors.ts'
import { payloadDepthMax } from '../../../runtime/protocol/payload.ts'
import { followersMax } from '../../../runtime/cell/diagnostics/event-log.ts'
import { jobsMax } from '../../../node/console/shell/jobs.ts'
import { lineCharactersMax } from '../../../node/platform/lines.ts'
import { scannedActorsMax } from '../../../node/commands/framework/scan.ts'

/** Lines on a node with a counter "clicks", an account "bank/ada" and a keeper "box", and the fault that each ends in. */
const misunderstood: readonly (readonly [line: string, code: string, hint: string | RegExp])[] = [
  ['tel clicks increment', 'command-unknown', 'Did you mean "tell"?'],
  ['\u001B[2Jhelp', 'line-invalid', 'Close it'],
  ['\u001Bhelp', 'command-unknown', 'Did you mean "help"?'],
  ['frobnicate', 'command-unknown', 'List commands with "help"'],
  ['ls --limt 3', 'option-unknown', 'Did you mean --limit?'],
  ['exit --now', 'option-unknown', 'It takes no options.'],
  ['tell', 'argument-missing', 'Usage: tell ACTOR MESSAGE [PAYLOAD]'],
  ['tell clicks', 'argument-missing', 'Usage: tell ACTOR MESSAGE [PAYLOAD]'],
  ['ls --limit', 'argument-missing', 'Usage: ls'],
  ['ask clicks value --timeout=', 'argument-missing', 'Usage: ask'],
  ['info clicks now', 'argument-unexpected', 'Usage: info ACTOR'],
  ['ls --limit many', 'argument-invalid', 'whole number'],
  ['ls --limit 0', 'argument-invalid', 'a whole number from 1 to 10000'],
  ['ls --limit 99999', 'argument-invalid', 'a whole number from 1 to 10000'],
  ['ls --limit 1.5', 'argument-invalid', 'whole number'],
  ['ls --limit 2 --limit 3', 'argument-invalid', 'Pass the option only once.'],
  ['ls --status runing', 'argument-invalid', 'Did you mean running?'],
  ['ask clicks value --timeout 5', 'argument-invalid', 'Write 5s for seconds or 5ms for milliseconds.'],
  ['ask clicks value --timeout soon', 'argument-invalid', '200ms, 5s, 2m'],
  ['ask clicks value --timeout 0s', 'argument-invalid', 'a duration from 1ms to'],
  ['ask clicks value --timeout 900h', 'argument-invalid', 'a duration from 1ms to'],
  ['kill clicks --for-good=maybe', 'argument-invalid', 'true or false'],
  ['state clicks --path=', 'argument-missing', 'Usage: state'],
  ['tell clicks increment three', 'payload-invalid', `Quote strings: 'three'.`],
  ['tell clicks increment Good day', 'payload-invalid', `Quote strings: 'Good day'.`],
  ['tell clicks increment {a: }', 'payload-invalid', 'JSON5 literal'],
  ['spawn account bank/eve Eve', 'payload-invalid', `Quote strings: 'Eve'.`],
  ['tell clicks increment {a: [1}', 'line-invalid', 'innermost bracket first'],
  ['tell clicks increment {a: [1]', 'line-invalid', 'Close it'],
  [`tell clicks increment 'abc`, 'line-invalid', 'Close it'],
  [`tell clicks increment "${'x'.repeat(lineCharactersMax)}"`, 'line-too-long', 'Send less'],
]

test.each(misunderstood)('rejects an invalid line without running it: %.60s', async (line, code, hint) => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks')
  const outcome = await harness.fail(line)
  expect(outcome.code).toBe(2)
  expect(outcome.fault?.code).toBe(code)
  expect(outcome.fault?.hint).toMatch(hint)
  expect(harness.notices).toHaveLength(1)
  expect(harness.notices[0]).toMatch(new RegExp(`^${code}: .+\\n→ .+$`))
  expect(await harness.run('ask clicks value')).toBe('0')
})

const refused: readonly (readonly [line: string, code: string, hint: string])[] = [
  ['help frobnicate', 'command-unknown', 'List commands with "help"'],
  ['spawn countr x', 'definition-unknown', 'Did you mean "counter"?'],
  ['definitions nothing', 'definition-unknown', 'Loaded are account'],
  ['ls --definition acount', 'definition-unknown', 'Did you mean "account"?'],
  ['tell clikcs increment', 'actor-unknown', 'Did you mean "clicks"?'],
  ['ask bank/ado balance', 'actor-unknown', 'Did you mean "bank/ada"?'],
  ['why nobody/here', 'actor-unknown', 'List actors with "tree"'],
  ['tree bank', 'actor-unknown', 'tree'],
  ['info ../clicks', 'actor-unknown', 'clicks'],
  ['info clicks/*', 'actor-unknown', 'clicks'],
  [`info ''`, 'argument-invalid', 'Pass a path'],
  [`info ${'x/'.repeat(2_000)}`, 'actor-unknown', 'tree'],
  ['tell clicks incremant', 'message-unknown', 'Did you mean "increment"?'],
  ['ask clicks toString', 'message-unknown', 'Valid messages: crash, increment, value.'],
  ['ask clicks __proto__', 'message-unknown', 'Valid messages'],
  ['spawn counter clicks', 'name-taken', 'another name'],
  ['spawn counter ../x', 'name-invalid', 'Use letters'],
  ['spawn counter <script>', 'name-invalid', 'Use letters'],
  ['spawn counter a\u202Eb', 'name-invalid', 'Use letters'],
  ['spawn counter "a\\u0007b"', 'name-invalid', 'Use letters'],
  [`spawn counter ${'n'.repeat(4_096)}`, 'name-invalid', 'Use letters'],
  ['spawn counter a$1', 'name-invalid', 'Use letters'],
  ['spawn stillborn s', 'start-failed', 'Fix the code that threw'],
  ['tell bank/ada deposit {amount: "5"}', 'payload-refused', 'See what "deposit" accepts'],
  ['tell bank/ada deposit', 'payload-refused', 'See what "deposit" accepts'],
  ['ask bank/ada broken 1', 'payload-refused', 'Fix the code that threw'],
  [
    `tell box keep ${'['.repeat(payloadDepthMax + 1)}${']'.repeat(payloadDepthMax + 1)}`,
    'payload-unencodable',
    'plain data',
  ],
  ['dead --replay 99', 'letter-unknown', 'List the retained dead letters'],
  ['dead --replay some', 'argument-invalid', 'an id from the list, or "all"'],
  ['state box --path kept.deep', 'state-missing', 'join nested names with dots'],
  ['run nowhere.txt', 'file-unreadable', 'Check its path'],
  ['load nowhere.ts', 'file-unloadable', ''],
]

test.each(refused)('reports a fault and a hint: %.60s', async (line, code, hint) => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks', 'spawn account bank/ada', 'spawn keeper box')
  const outcome = await harness.fail(line)
  expect(outcome.fault?.code).toBe(code)
  expect(outcome.code).toBe(code === 'argument-invalid' ? 2 : 1)
  expect(outcome.fault?.hint).toContain(hint)
  // Output must be terminal-safe for any input.
  expect(harness.notices.join('\n').replaceAll('\n', '')).not.toMatch(/[\p{C}]/u)
  expect(harness.node.runtime.host.totals.actors).toBe(3)
})

test('lists schema issues with their paths and delivers schema defaults', async () => {
  await using harness = await openConsole()
  await harness.run('spawn account bank/ada')
  const { fault } = await harness.fail('tell bank/ada deposit {amount: -5}')
  expect(fault?.message).toContain('$.amount: must be positive; $: looks odd')
  expect(fault?.details).toEqual({
    issues: [
      { path: '$.amount', message: 'must be positive' },
      { path: '$', message: 'looks odd' },
    ],
  })
  await harness.run('ask bank/ada deposit {amount: 5}')
  expect(await harness.run('state bank/ada')).toBe(`{ owner: 'nobody', balance: 5, currency: 'EUR' }`)
})

test('a schema that never answers is cancelled with the command', async () => {
  await using harness = await openConsole()
  await harness.run('spawn account bank/ada')
  const asking = harness.console.execute('ask bank/ada endless')
  await harness.node.settle()
  expect(harness.console.cancel()).toBe(true)
  expect(await asking).toMatchObject({ code: 130, fault: { code: 'command-cancelled' } })
  expect(harness.notices).toEqual(['cancelled'])
  expect(harness.console.cancel()).toBe(false)
})

test('reports a tell rejected by a full mailbox or a stopping actor', async () => {
  await using harness = await openConsole()
  await harness.run('spawn narrow n', 'tell n forever', 'tell n take', 'tell n take')
  expect((await harness.fail('tell n take')).fault?.code).toBe('mailbox-full')
  harness.node.find('n')?.stop()
  expect((await harness.fail('tell n take')).fault?.code).toBe('actor-stopped')
  await harness.run('kill n')
})

test('reports misbehaving handlers as printable faults', async () => {
  await using harness = await openConsole()
  await harness.run('spawn villain v --restart temporary')
  expect(await harness.run('ask v reply')).toBe(String.raw`'\u001b[31m\u202eevil\u0007\n<b>'`)
  expect(await harness.run('ask v bomb')).toBe(`'first'`)
  expect((await harness.fail('ask v unencodable')).fault?.code).toBe('payload-unencodable')
  expect((await harness.fail('ask v throwFault')).fault?.code).toBe('villain-caught')
  await harness.run('tell v log', 'tail --since 1m --kind log --count 1')
  expect((await harness.fail('ask v throwText')).fault?.code).toBe('handler-failed')
  await harness.run('spawn villain v --restart temporary')
  expect((await harness.fail('ask v reject')).fault?.message).toContain('it threw null')
  await harness.run('why v', 'dead', 'dead --json')
  expect([...harness.out, ...harness.notices].join('\n').replaceAll('\n', '')).not.toMatch(/[\p{C}]/u)
  expect(hostileText).toMatch(/[\p{C}]/u)
})

test('an ask to a hung handler times out without affecting other actors', async () => {
  await using harness = await openConsole()
  await harness.run('spawn sleeper bed', 'spawn counter clicks')
  expect((await harness.runFor(200, 'ask bed forever --timeout 200ms')).fault?.code).toBe('ask-expired')
  expect((await harness.runFor(1_000, 'restart bed --timeout 1s')).fault).toMatchObject({
    code: 'restart-expired',
    message: expect.stringContaining('it is busy'),
  })
  expect((await harness.runFor(1_000, 'watch bed --for 1s')).fault?.code).toBe('watch-expired')
  expect((await harness.runFor(1_000, 'stop bed --timeout 1s')).fault?.code).toBe('stop-expired')
  expect(await harness.run('ask clicks value')).toBe('0')
  await harness.node.advance(5_000)
  expect((await harness.fail('info bed')).fault?.code).toBe('actor-unknown')
})

test('enforces the limits on background jobs and event subscribers', async () => {
  await using harness = await openConsole()
  for (let n = 0; n < jobsMax; n++) expect((await harness.fail('tail &')).code).toBe(0)
  expect((await harness.fail('tail &')).fault?.code).toBe('jobs-full')
  expect(harness.console.cancel()).toBe(true)
  await harness.node.settle()
  const { events } = harness.node.runtime.host
  for (let n = 0; n < followersMax; n++) events.follow(() => n)
  expect((await harness.fail('tail')).fault?.code).toBe('followers-full')
  // Control commands must still work at the limit.
  expect(await harness.run('spawn counter clicks', 'kill clicks')).toContain('1 restart')
})

test('a filter over too many actors is refused with advice, a plain list is not', async () => {
  await using harness = await openConsole()
  await harness.run('spawn family f 0', `ask f more ${scannedActorsMax} --timeout 1h`)
  const { fault } = await harness.fail('ls --status failed')
  expect(fault).toMatchObject({ code: 'scan-too-wide', hint: expect.stringContaining('Narrow it') })
  expect((await harness.fail('top')).fault?.code).toBe('scan-too-wide')
  expect(await harness.run('ls --limit 1')).toContain(`${scannedActorsMax} more`)
})

test('reports a bug in a command and keeps running', async () => {
  await using harness = await openConsole()
  const { events } = harness.node.runtime.host
  const recent = events.recent.bind(events)
  events.recent = () => {
    throw new TypeError('events are broken')
  }
  await harness.run('spawn counter clicks')
  expect((await harness.fail('info clicks')).fault).toMatchObject({
    code: 'command-failed',
    message: expect.stringContaining('TypeError: events are broken'),
  })
  events.recent = recent
  expect(await harness.run('info clicks')).toContain('counter')
})
