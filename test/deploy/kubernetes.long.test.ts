// The chart, the Terraform module and the healing provider against a real Kubernetes API server.
import { copyFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import manifest from '../../package.json' with { type: 'json' }
import { KubernetesProvider } from '../../actors/healing/providers/kubernetes.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { freePort } from '../support/programs.ts'
import { chart, deployFolder, kubernetesBin, patience, startControlPlane } from './control-plane.ts'
import { runPods } from './pod-runner.ts'

const secret = {
  store: 'postgres://127.0.0.1/unused',
  clusterSecret: 'a "quoted", $long: secret',
  adminToken: 'test-administrator-token',
}
const managed = { secret, image: { tag: 'v1' }, healing: { manageWorkload: true } }

describe.skipIf(kubernetesBin === undefined)('Kubernetes', { timeout: 900_000 }, () => {
  let plane
  beforeAll(async () => {
    plane = await startControlPlane()
  }, 300_000)
  afterAll(() => plane?.stop(), 60_000)
  const podsOf = async (namespace) => (await plane.api('GET', `/api/v1/namespaces/${namespace}/pods`)).items
  const imagesOf = async (namespace) => (await podsOf(namespace)).map(({ spec }) => spec.containers[0].image)
  const render = (values) => plane.run('helm', 'template', 'troupe', chart, '--set-json', values)

  test('renders the optional resources, and refuses wrong values', async () => {
    await plane.run('helm', 'lint', '--strict', chart)
    const yaml = await render(
      'serviceMonitor={"enabled":true,"labels":{"team":"a"}},networkPolicy.httpFrom=[],image.tag=20261225',
    )
    const byKind = Object.groupBy(
      parseAllDocuments(yaml).map((document) => document.toJS()),
      ({ kind }) => kind,
    )
    expect(byKind.ServiceMonitor).toMatchObject([{ metadata: { labels: { team: 'a' } } }])
    expect(byKind.Service[0].metadata.labels).toMatchObject(
      byKind.ServiceMonitor[0].spec.selector.matchLabels,
    )
    expect(byKind.NetworkPolicy[0].spec.ingress).toMatchObject([{ ports: [{ port: 4001 }] }])
    expect(yaml).toContain('"troupe:20261225"')
    expect(byKind.Role).toBeUndefined()
    await expect(render('replica=2')).rejects.toThrow("'replica' not allowed")
    await expect(render('secret.store="postgres://db"')).rejects.toThrow('Set secret.clusterSecret')
  })

  test('admits a lone node with a volume, a backup and a restore', async () => {
    await plane.createNamespace('lone')
    const backup = {
      location: 's3://bucket/shop',
      passphraseSecret: 'backup',
      roleArn: 'arn:aws:iam::123456789012:role/shop',
      restore: true,
    }
    await plane.install('lone', { replicas: 1, persistence: { enabled: true }, backup })
    await expect.poll(() => podsOf('lone'), patience).toHaveLength(1)
    const [{ spec }] = await podsOf('lone')
    expect(spec.volumes).toContainEqual({ name: 'data', persistentVolumeClaim: { claimName: 'data-lone-0' } })
    for (const { env } of [spec.initContainers[0], spec.containers[0]]) {
      expect(env).toContainEqual({
        name: 'AWS_WEB_IDENTITY_TOKEN_FILE',
        value: '/var/run/troupe/backup/token',
      })
      expect(env.map(({ name }) => name)).not.toContain('TROUPE_STORE')
    }
    await expect(render(`backup=${JSON.stringify(backup)}`)).rejects.toThrow('needs persistence.enabled')
    await expect(render('persistence.enabled=true')).rejects.toThrow('set replicas to 1')
  })

  test('admits pods with sidecars, labels, affinity and ids that the platform assigns', async () => {
    await plane.createNamespace('extras')
    const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } }
    const term = { matchExpressions: [{ key: 'pool', operator: 'In', values: ['actors'] }] }
    const affinity = {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } },
    }
    await plane.install('extras', {
      replicas: 1,
      runAsUser: null,
      fsGroup: null,
      runAsGroup: 1_000_660_000,
      serviceAccount: { annotations: { 'example.com/role': 'shop' } },
      podLabels: { team: 'a', 'app.kubernetes.io/name': 'other' },
      sidecars: [{ name: 'proxy', image: 'proxy:1', securityContext }],
      spread: { 'topology.kubernetes.io/zone': 'DoNotSchedule' },
      affinity,
    })
    await expect.poll(() => podsOf('extras'), patience).toHaveLength(1)
    const [{ metadata, spec }] = await podsOf('extras')
    expect(metadata.labels).toMatchObject({ team: 'a', 'app.kubernetes.io/name': 'troupe' })
    expect(spec).toMatchObject({
      affinity,
      containers: [{ image: `troupe:${manifest.version}` }],
      initContainers: [{ name: 'proxy', restartPolicy: 'Always' }],
      topologySpreadConstraints: [
        { topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' },
        { topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule' },
      ],
    })
    expect(spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution).toMatchObject([
      { podAffinityTerm: { topologyKey: 'kubernetes.io/hostname' } },
    ])
    expect(spec.securityContext).toEqual({
      runAsNonRoot: true,
      runAsGroup: 1_000_660_000,
      seccompProfile: { type: 'RuntimeDefault' },
    })
    const account = await plane.api('GET', '/api/v1/namespaces/extras/serviceaccounts/extras')
    expect(account.metadata.annotations).toMatchObject({ 'example.com/role': 'shop' })
  })

  test("scales and replaces pods with the chart's role, and keeps the result in a chart upgrade", async () => {
    await plane.createNamespace('shop')
    await plane.install('shop', { ...managed, healing: {}, http: { tlsSecret: 'certificate' } })
    const credentials = plane.file('credentials')
    mkdirSync(credentials)
    copyFileSync(plane.caFile, join(credentials, 'ca.crt'))
    writeFileSync(join(credentials, 'token'), await plane.accountToken('shop', 'shop'))
    const provider = new KubernetesProvider({
      url: plane.url,
      credentials,
      namespace: 'shop',
      statefulSet: 'shop',
    })
    await expect(provider.list()).rejects.toMatchObject({ code: 'kubernetes-denied' })
    await plane.install('shop', managed)
    await expect.poll(() => provider.list(), patience).toHaveLength(3)

    const { signal } = new AbortController()
    expect(await Promise.all([1, 2].map(() => provider.add({ id: 'a' }, signal)))).toEqual([
      'shop-3',
      'shop-3',
    ])
    await expect.poll(() => podsOf('shop'), patience).toHaveLength(4)
    await expect(provider.remove('shop-0', signal)).rejects.toThrow('removes its last pod')
    await expect(provider.restart('other-0', {}, signal)).rejects.toThrow('not a pod of shop')
    await expect(provider.restart('shop-0', { release: 'two words' }, signal)).rejects.toThrow('not an image')
    await provider.restart('shop-1', { release: 'troupe:v2' }, signal)
    await expect
      .poll(() => imagesOf('shop'), patience)
      .toEqual(['troupe:v1', 'troupe:v2', 'troupe:v1', 'troupe:v1'])

    await plane.install('shop', { ...managed, threads: 4 })
    const { spec } = await plane.api('GET', '/apis/apps/v1/namespaces/shop/statefulsets/shop')
    expect([spec.replicas, spec.template.spec.containers[0].image]).toEqual([4, 'troupe:v2'])
    await provider.restart('shop-1', { release: 'troupe:v1' }, signal)
    await Promise.all([1, 2].map(() => provider.remove('shop-3', signal)))
    await expect.poll(() => imagesOf('shop'), patience).toEqual(['troupe:v1', 'troupe:v1', 'troupe:v1'])
  })

  test('selects pods by expressions, reports readiness and evicts within the disruption budget', async () => {
    await plane.api('POST', '/api/v1/namespaces', { metadata: { name: 'own' } })
    await plane.api('POST', '/api/v1/namespaces/own/serviceaccounts', { metadata: { name: 'default' } })
    const matchExpressions = [
      { key: 'app', operator: 'In', values: ['a', 'b'] },
      { key: 'app', operator: 'NotIn', values: ['c'] },
      { key: 'app', operator: 'Exists' },
      { key: 'debug', operator: 'DoesNotExist' },
    ]
    const [metadata, selector] = [{ name: 'own' }, { matchExpressions }]
    const template = {
      metadata: { labels: { app: 'a' } },
      spec: { containers: [{ name: 'troupe', image: 'troupe:v1' }] },
    }
    const spec = { replicas: 1, selector, template }
    await plane.api('POST', '/apis/apps/v1/namespaces/own/statefulsets', { metadata, spec })
    const budgets = '/apis/policy/v1/namespaces/own/poddisruptionbudgets'
    await plane.api('POST', budgets, { metadata, spec: { selector, minAvailable: 1 } })
    const credentials = plane.file('own-credentials')
    mkdirSync(credentials)
    copyFileSync(plane.caFile, join(credentials, 'ca.crt'))
    writeFileSync(join(credentials, 'token'), readFileSync(plane.file('tokens.csv'), 'utf8').split(',')[0])
    const provider = new KubernetesProvider({
      url: plane.url,
      credentials,
      namespace: 'own',
      statefulSet: 'own',
    })
    await expect.poll(() => podsOf('own'), patience).toHaveLength(1)
    for (const status of ['False', 'True']) {
      const conditions = [{ type: 'Ready', status }]
      await plane.api('PATCH', '/api/v1/namespaces/own/pods/own-0/status', {
        status: { phase: 'Running', conditions },
      })
      expect(await provider.list()).toMatchObject([{ isRunning: true, isReady: status === 'True' }])
    }

    const uid = async () => (await podsOf('own'))[0]?.metadata.uid
    const original = await uid()
    await expect(provider.restart('own-0', {}, AbortSignal.timeout(100))).rejects.toMatchObject({
      code: 'kubernetes-busy',
    })
    expect(await uid()).toBe(original)
    const restarted = provider.restart('own-0', {}, new AbortController().signal)
    await plane.api('PATCH', `${budgets}/own`, { spec: { minAvailable: 0 } })
    await restarted
    expect(await uid()).not.toBe(original)
  })

  test('applies and destroys the Terraform module', async () => {
    cpSync(deployFolder, plane.file('deploy'), { recursive: true })
    const main = {
      terraform: { required_providers: { helm: { source: 'registry.terraform.io/hashicorp/helm' } } },
      provider: { helm: { kubernetes: { config_path: plane.file('kubeconfig') } } },
      module: {
        troupe: {
          source: './deploy/terraform',
          image: { repository: 'shop', tag: '1.10' },
          secret_name: 'shop',
          replicas: 2,
        },
      },
    }
    writeFileSync(plane.file('main.tf.json'), JSON.stringify(main))
    await plane.run('tofu', 'init', `-plugin-dir=${join(kubernetesBin, '../plugins')}`)
    await plane.run('tofu', 'apply', '-auto-approve')
    await expect.poll(() => imagesOf('troupe'), patience).toEqual(['shop:1.10', 'shop:1.10'])
    expect(await plane.run('tofu', 'plan')).toContain('No changes')
    await plane.run('tofu', 'destroy', '-auto-approve')
    expect((await plane.api('GET', '/apis/apps/v1/namespaces/troupe/statefulsets')).items).toEqual([])
  })

  test.skipIf(postgresBin() === undefined)(
    'runs the pods, which scale and upgrade themselves by vote',
    async () => {
      await using postgres = await startPostgres()
      const [port, clusterPort] = await Promise.all([freePort(), freePort()])
      // The thresholds keep a busy test machine from looking like a bad release.
      const healing = {
        nodesMin: 1,
        intervalMs: 500,
        verifySamples: 2,
        lagMs: 60_000,
        loadPercent: 100,
        memoryPercent: 100,
        diskPercent: 100,
        idleMs: 3_600_000,
      }
      await plane.createNamespace('live')
      await plane.install('live', {
        ...managed,
        replicas: 1,
        threads: 0,
        http: { port },
        clusterPort,
        config: { healing },
        secret: { ...secret, store: postgres.url },
      })
      await using pods = runPods(plane, 'live')
      onTestFailed(() => console.error(pods.output()))
      const readyImages = async () => (await pods.ready()).map(({ image }) => image)
      const call = async (name, input = {}) => {
        const [{ url }] = await pods.ready()
        const response = await fetch(`${url}/api/v1/commands/${name.replaceAll(' ', '/')}`, {
          method: 'POST',
          headers: { authorization: `Bearer ${secret.adminToken}`, 'content-type': 'application/json' },
          body: JSON.stringify(input),
        })
        if (!response.ok) throw new Error(await response.text())
        return response.json()
      }
      const approve = async (action, args) => {
        const { incident, proposal } = await call('healing run', { action, args })
        await expect
          .poll(() => call('proposal show', { id: proposal }), patience)
          .toMatchObject({ status: 'open' })
        await call('proposal vote', { id: proposal, choice: 'yes' })
        let shown
        const status = async () => (shown = await call('healing incident', { id: incident })).status
        await expect.poll(status, patience).toMatch(/^(resolved|failed)$/)
        expect(shown.status, JSON.stringify(shown)).toBe('resolved')
      }

      await expect.poll(readyImages, patience).toEqual(['troupe:v1'])
      await approve('add-node', {})
      await expect.poll(readyImages, patience).toEqual(['troupe:v1', 'troupe:v1'])
      {
        // A release that has served no request is undone. A request fails while its pod stops.
        using _ = setInterval(() => void call('ledger list').catch(() => undefined), 200)
        await approve('upgrade', { release: 'troupe:v2' })
      }
      await expect.poll(readyImages, patience).toEqual(['troupe:v2', 'troupe:v2'])
      await approve('remove-node', { node: 'live-1' })
      await expect.poll(() => pods.exitCodes, patience).toEqual([0, 0, 0])
      // Every pod and its disk has been replaced since the first vote.
      expect(await call('ledger list', { kind: 'vote.cast' })).toHaveLength(3)
    },
  )
})
