// A node action that runs again after a failover leaves alone the process that its first run started.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { addNodeActions } from '../../../actors/healing/execute/node-actions.ts'
import { addUpgradeAction } from '../../../actors/healing/execute/upgrade.ts'
import { KubernetesProvider } from '../../../actors/healing/providers/kubernetes.ts'
import { openLocalProvider } from '../../../actors/healing/providers/local.ts'
import { AppClock } from '../../../node/platform/app-clock.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { kubernetesBin, patience, startControlPlane } from '../../deploy/control-plane.ts'
import { scratch } from './support.ts'

const clock = new AppClock(new SystemClock())
const { signal } = new AbortController()

/** The actions of a loop whose cluster has one member, `number`, or none. */
function loopOf(provider, name: string, number: number | undefined) {
  const actions = new Map()
  const cluster = { number, drains: 0, onStatus() {} }
  const loop: any = {
    app: {
      signal,
      clock,
      config: { confirmSamples: 0, verifySamples: 0, intervalMs: 1 },
      cluster: { member: () => cluster.number && cluster, rootsOf: () => [] },
      call: async () => ({
        moves: [],
        shards: [],
        failing: [],
        worse: [],
        slower: [],
        tried: [],
        untried: [],
      }),
      node: { apps: { specs: [] }, admin: { drain: async () => cluster.drains++ } },
    },
    store: { view: async () => ({ open: [] }) },
    trustedNodes: ['other', name],
    statusOf(node) {
      if (node === name) cluster.onStatus()
      return node === name && cluster.number === undefined ? undefined : 'up'
    },
    analysis: async () => ({
      findings: [],
      diagnoses: [],
      targets: [name],
      nodes: [{ node: name, isComplete: true, atMs: performance.now(), operations: [{ succeeded: 1 }] }],
    }),
    findProvider: async () => provider,
    addAction: (action) => actions.set(action.name, action),
  }
  addNodeActions(loop)
  addUpgradeAction(loop)
  return { actions, cluster }
}

describe.skipIf(kubernetesBin === undefined)('on Kubernetes', () => {
  let plane
  let sets = 0
  beforeAll(async () => {
    plane = await startControlPlane()
    await plane.api('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
    mkdirSync(plane.file('credentials'))
    copyFileSync(plane.caFile, join(plane.file('credentials'), 'ca.crt'))
    const [token] = readFileSync(plane.file('tokens.csv'), 'utf8').split(',')
    writeFileSync(join(plane.file('credentials'), 'token'), token)
  }, 300_000)
  afterAll(() => plane?.stop(), 60_000)

  /** There is no kubelet, so a pod stays as the test leaves it. */
  async function startSet() {
    const statefulSet = `set${++sets}`
    const [name, labels] = [`${statefulSet}-0`, { app: statefulSet }]
    const path = `/api/v1/namespaces/default/pods/${name}`
    await plane.api('POST', '/apis/apps/v1/namespaces/default/statefulsets', {
      metadata: { name: statefulSet },
      spec: {
        selector: { matchLabels: labels },
        updateStrategy: { type: 'OnDelete' },
        template: { metadata: { labels }, spec: { containers: [{ name: 'troupe', image: 'troupe:v1' }] } },
      },
    })
    const uid = async () => {
      await expect.poll(() => plane.api('GET', path), { ...patience, interval: 50 }).toBeDefined()
      return (await plane.api('GET', path)).metadata.uid
    }
    const report = (phase, status) =>
      plane.api('PATCH', `${path}/status`, { status: { phase, conditions: [{ type: 'Ready', status }] } })
    await uid()
    await report('Running', 'True')
    const options = { url: plane.url, credentials: plane.file('credentials'), namespace: 'default' }
    return { name, uid, report, provider: new KubernetesProvider({ ...options, statefulSet }) }
  }

  const cases = ['upgrade', 'rollback', 'restart-node', 'restart-node of a lost node'].flatMap((kind) =>
    ['Pending', 'Running'].flatMap((phase) =>
      (kind.includes('lost') ? ['gone'] : ['gone', 'still listed']).map((old) => [kind, phase, old]),
    ),
  )
  test.each(cases)(
    '%s keeps a replacement that is %s while the old member is %s',
    async (kind, phase, old) => {
      const { name, uid, report, provider } = await startSet()
      const isLost = kind.includes('lost')
      const isRestart = kind.startsWith('restart')
      const { actions, cluster } = loopOf(provider, name, isLost ? undefined : 1)
      const action = actions.get(isRestart ? 'restart-node' : 'upgrade')
      const args = isRestart ? { node: name } : { release: 'troupe:v2' }
      const context = { args, signal, finding: { kind: isLost ? 'node-down' : 'request' } }
      const before = JSON.parse(JSON.stringify({ value: await action.prepare(context) })).value

      // The first executor gets this far.
      await provider.restart(name, { release: args.release }, signal)
      if (kind === 'rollback') {
        await uid()
        await provider.restart(name, { release: 'troupe:v1' }, signal)
      }
      const replacement = await uid()
      await report(phase, 'False')
      if (old === 'gone') cluster.number = undefined

      const waiting = Promise.withResolvers<void>()
      let polls = 0
      // Only the wait for the node reads its status this often.
      cluster.onStatus = () => void (++polls > 3 && waiting.resolve())
      const resumed = action[kind === 'rollback' ? 'undo' : 'run']({ ...context, before, isResumed: true })
      await Promise.race([waiting.promise, resumed])
      const current = await uid()
      await report('Running', 'True')
      cluster.number = 2
      await resumed
      expect([current, await uid(), cluster.drains]).toEqual([replacement, replacement, 0])
    },
  )

  test('a resumed restart replaces the pod that its first run did not reach', async () => {
    const { name, uid, report, provider } = await startSet()
    const { actions, cluster } = loopOf(provider, name, 1)
    const context = { args: { node: name }, signal, finding: { kind: 'request' }, isResumed: true }
    // Earlier versions stored only the member's number.
    for (const prepare of [actions.get('restart-node').prepare, () => cluster.number]) {
      const original = await uid()
      const resumed = actions.get('restart-node').run({ ...context, before: await prepare(context) })
      await expect.poll(uid, patience).not.toBe(original)
      await report('Running', 'True')
      cluster.number++
      await resumed
    }
  })

  test('an upgrade fails if the replacement runs another release', async () => {
    const { name, provider } = await startSet()
    const ignoring = { list: () => provider.list(), restart: async () => cluster.number++ }
    const { actions, cluster } = loopOf(ignoring, name, 1)
    const context = { args: { release: 'troupe:v2' }, signal }
    const before = await actions.get('upgrade').prepare(context)
    await expect(actions.get('upgrade').run({ ...context, before })).rejects.toThrow(
      `${name} runs troupe:v1 instead of troupe:v2`,
    )
  })

  test('the provider replaces a pod once when a call is repeated', async () => {
    const { name, uid, provider } = await startSet()
    await expectOneRestart(provider, name, 'troupe:v2', uid)
  })
})

test('the local provider replaces a process once when a call is repeated', async () => {
  await using folder = await scratch()
  const app: any = {
    nodeName: 'a',
    clock,
    dataDir: folder.path,
    cluster: { enrolment: {}, member: () => undefined },
  }
  const settings = { node: 'a', releases: { v1: [], v2: [] }, release: 'v1', attached: true }
  const provider = openLocalProvider(settings, app)
  await using _ = { [Symbol.asyncDispose]: () => provider.close() }
  const name = await provider.add({ id: 'first' }, signal)
  const pid = async () => JSON.parse(readFileSync(join(folder.path, 'nodes.json'), 'utf8')).slots[0].pid
  await expectOneRestart(provider, name, 'v2', pid)
})

async function expectOneRestart(provider, name: string, release: string, identify: () => Promise<unknown>) {
  const [{ instance }] = await provider.list()
  for (const request of [{ instance }, { release }]) {
    const original = await identify()
    await provider.restart(name, request, signal)
    const replacement = await identify()
    expect(replacement).not.toBe(original)
    await provider.restart(name, request, signal)
    expect(await identify()).toBe(replacement)
  }
}
