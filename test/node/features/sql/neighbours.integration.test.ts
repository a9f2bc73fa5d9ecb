// What one user does to SQL, or what happens to its engine, does not take it from the others.
import { randomBytes } from 'node:crypto'
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { defineApp, defineEntity, startNode } from 'troupe'
import { EngineClient } from '../../../../node/features/sql/engine/engine-client.ts'
import { openEngine } from '../../../../node/features/sql/engine/open-engine.ts'
import { StatementTurns } from '../../../../node/features/sql/engine/statement-turns.ts'
import { sqlCallerStatementsMax } from '../../../../node/features/sql/sql-limits.ts'
import { TypeCopy } from '../../../../node/features/sql/type-copy.ts'
import { noTenant } from '../../../../runtime/cell/tenants/scope.ts'
import { compiled } from '../../../../runtime/definitions/definition.ts'

const state = () => ({ n: 0, text: '', due: new Date(0) })
const set = (self: any, fields: object) => void Object.assign(self.state, fields)
const doc = defineEntity('doc', { state, columns: {}, on: { set } })
const slow = 'select sum(hash(range + $1)) from range(1000000000000)'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

const tempFolder = () => mkdtempDisposableSync(join(tmpdir(), 'troupe-sql-'))

async function start(data: string, definition: any = doc) {
  const node: any = await startNode({
    apps: [defineApp({ name: 'docs', entities: [definition] })],
    data,
    threads: 0,
    log: false,
  })
  const select = async (caller: string, text: string, ...values: unknown[]) => {
    const asker = { kind: 'read', caller }
    return (await node.sql.run({ text, values, definitions: [compiled(definition)], rowsMax: 10, asker }))
      .rows
  }
  const write = (key: string, fields: object) => node.entity(definition, key).ask('set', fields)
  const loaded = () =>
    node.sql.run({
      text: 'select count(*) from doc',
      values: [],
      definitions: [compiled(definition)],
      rowsMax: 1,
      asker: { kind: 'operator' },
    })
  return { node, select, write, loaded, [Symbol.asyncDispose]: () => node.stop() }
}

const withEvents = (columns?: object) =>
  defineEntity('doc', {
    state,
    ...(columns && { columns }),
    events: { set: (own: object, fields: object) => void Object.assign(own, fields) },
    on: { set: (self: any, fields: object) => self.persist('set', fields) },
  } as any)
const withState = (columns?: object) =>
  defineEntity('doc', { state, ...(columns && { columns }), on: { set } } as any)

test.each([withState, withEvents])(
  'only a change that makes a field unfit is refused: %#',
  async (define) => {
    using data = tempFolder()
    {
      await using before = await start(data.path, define())
      await before.write('old', { due: new Date(NaN) })
    }
    const declared = define({ n: 'integer' })
    await using after = await start(data.path, declared)
    const refused = { code: 'state-unfit' }
    await after.write('old', { n: 1 })
    await expect(after.write('old', { n: 1.5 })).rejects.toMatchObject(refused)
    await after.write('old', { due: new Date(5) })
    await expect(after.write('old', { due: new Date(NaN) })).rejects.toMatchObject(refused)
    const inTransaction = after.node.transact(
      ['new', 'old'].map((key) => after.node.entity(declared, key)),
      async (one, other) => {
        await one.ask('set', { n: 7 })
        await other.ask('set', { text: 7 })
      },
    )
    await expect(inTransaction).rejects.toMatchObject(refused)
    await after.loaded()
    expect(await after.select('ada', 'from doc')).toEqual([{ _key: 'old', n: 1, text: '', due: new Date(5) }])
  },
)

test('an erasure loads nothing again, and the next refresh frees its rows', async () => {
  using data = tempFolder()
  await using service = await start(data.path)
  for (const key of ['a', 'b']) await service.write(key, { n: 1 })
  await service.loaded()
  const [load, call] = [vi.spyOn(TypeCopy.prototype, 'load'), vi.spyOn(EngineClient.prototype, 'call')]
  expect(await service.select('ada', 'select _key from doc')).toHaveLength(2)
  await service.node.admin.erase('doc/a')
  expect(await service.select('ada', 'select _key from doc')).toEqual([{ _key: 'b' }])
  await expect.poll(() => call.mock.calls, { timeout: 60_000 }).toContainEqual(['rewrite', ['doc']])
  expect(load).not.toHaveBeenCalled()
})

test("the engine's memory follows the live data", async () => {
  vi.stubEnv('TROUPE_SQL_MEMORY_MIB', '24')
  using data = tempFolder()
  await using service = await start(data.path)
  await service.write('a', { text: randomBytes(500_000).toString('hex') })
  await service.loaded()
  for (let n = 1; n <= 40; n++) {
    await service.write('a', { n })
    expect(await service.select('ada', 'select n from doc')).toEqual([{ n }])
  }
})

test("a caller's slow statements fill only its own queue", async () => {
  using data = tempFolder()
  await using service = await start(data.path)
  await service.loaded()
  let ended = 0
  const flood = Array.from({ length: sqlCallerStatementsMax }, (_, at) =>
    service.select('eve', slow, at).catch(({ code }) => (ended++, code)),
  )
  await expect(service.select('eve', 'select 1')).rejects.toThrow('its caller already has')
  expect(await service.select('ada', 'select count(*) as n from doc')).toEqual([{ n: 0 }])
  expect(ended).toBeLessThan(sqlCallerStatementsMax)
  expect(new Set(await Promise.all(flood))).toEqual(new Set(['query-timeout']))
})

test('callers take turns', async () => {
  const turns = new StatementTurns({ all: 1, perCaller: 1 })
  const [order, { signal }] = [[] as string[], new AbortController()]
  await Promise.all(
    [...'aaaabbc'].map((caller) => turns.take(caller, signal, async () => order.push(caller))),
  )
  expect(order.join('')).toBe('aabcaba')
})

const children = () =>
  readdirSync('/proc/self/task').flatMap((task) =>
    readFileSync(`/proc/self/task/${task}/children`, 'utf8').split(' ').filter(Boolean),
  )

test.skipIf(process.platform !== 'linux').each(['SIGSTOP', 'SIGKILL'])(
  'after %s, a new engine loads by itself',
  async (signal) => {
    using data = tempFolder()
    const others = children()
    await using service = await start(data.path)
    await service.write('a', { n: 1 })
    await service.loaded()
    const load = vi.spyOn(TypeCopy.prototype, 'load')
    const [engine, ...more] = children().filter((pid) => !others.includes(pid))
    expect(more).toEqual([])
    process.kill(Number(engine), signal)
    if (signal === 'SIGSTOP')
      await expect(service.select('ada', 'select 1')).rejects.toMatchObject({ code: 'query-timeout' })
    await expect
      .poll(() => load.mock.settledResults.map(({ type }) => type), { timeout: 60_000 })
      .toEqual(['fulfilled'])
    expect(await service.select('ada', 'select n from doc')).toEqual([{ n: 1 }])
  },
)

test('a statement that waits for a slot sees the tables as they were when it was sent', async () => {
  const engine = await openEngine(100, () => {})
  const send = (method: any, input: unknown) => engine.respond({ id: 0, method, input })
  const run = (number: number, text: string) =>
    send('run', {
      number,
      text,
      values: [],
      tables: ['t'],
      rowsMax: 9,
      asker: { kind: 'operator' },
      scope: noTenant,
      limits: { waitMs: 60_000, runMs: 60_000 },
    })
  await send('define', [{ name: 't', columns: [['_key', 'string']], advice: [] }])
  await send('apply', [{ table: 't', replaced: [], cells: ['old'] }])
  const [blocking, waiting] = [run(1, slow.replace('$1', '1')), run(2, 'from t')]
  await send('apply', [{ table: 't', replaced: ['old'], cells: ['new'] }])
  await send('rewrite', ['t'])
  await send('cancel', 1)
  expect(await blocking).toMatchObject({ message: 'it was cancelled' })
  expect(await waiting).toMatchObject({ answer: { rows: [{ _key: 'old' }] } })
  engine.close()
})
