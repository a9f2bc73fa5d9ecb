// Writes what 0.8.0 stores under its older settings. Usage: node make-older-settings-fixture.ts BUILT_RELEASE OUTPUT
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { filesOf, installRelease, saveFixture } from './fixture-files.ts'

const [released, output] = process.argv.slice(2).map((path) => resolve(path))
using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'troupe-fixture-'))
using tables = fs.mkdtempDisposableSync(join(tmpdir(), 'tables-'))
process.chdir(folder.path)
installRelease(released)
// A recorded stack would name this folder.
Error.stackTraceLimit = 0
fs.copyFileSync(join(import.meta.dirname, 'older-settings-program.ts'), 'program.ts')
fs.writeFileSync('api.ts', "export { startNode } from 'troupe'\nexport { openDevice } from 'troupe/graph'")
const { startNode, openDevice } = await import(resolve('api.ts'))
const { catcher, order, register } = await import(resolve('program.ts'))

/** The name of the step before the wait, once the run waits or has stopped for another reason. */
async function waitingAfter(run, input?: string): Promise<string | undefined> {
  await run.ask('start', input)
  for (;;) {
    const { status, steps } = await run.ask('status')
    if (steps.at(-1)?.name === 'shipped') return steps.at(-2).name
    if (status !== 'running') return undefined
    await sleep(20)
  }
}

const caught: Record<string, Record<string, string>> = {}
for (const compatibility of ['0.2', '0.3', '0.4']) {
  const journal = `data/${compatibility}`
  await using node = await startNode({ name: 'a', threads: 0, log: false, journal, compatibility })
  for (const count of [5, 7]) await node.entity(register, 'twice').ask('give', ['ada', count])
  await waitingAfter(node.entity(order, 'twice'))
  caught[compatibility] = {}
  for (const kind of ['delay', 'error', 'input']) {
    const step = await waitingAfter(node.entity(catcher, kind), kind)
    if (step !== undefined) caught[compatibility][kind] = step.replace('caught ', '')
  }
}

{
  await using device = await openDevice('data/graph', { name: 'laptop' })
  const months = ['a,Bern,x;y\nb,Bern,x\nc,Bern,x\n', 'a,,x\nb,,x\nc,Bern,x\n']
  for (const [index, rows] of months.entries()) {
    const file = join(tables.path, `staff-${index + 1}.csv`)
    fs.writeFileSync(file, `id,city,tags\n${rows}`)
    await device.import(file)
  }
  device.graph.update([{ op: 'put', id: 'c', properties: { city: null } }])
}
saveFixture(output, { files: filesOf('data/**'), caught })
process.chdir(tmpdir())
