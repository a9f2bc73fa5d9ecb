// The procedures of the recovery runbook, on real processes.
import { cpSync, existsSync, readdirSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { issueOwnLeaf } from '../../../../node/cluster/trust/leaf.ts'
import { readAuthority, readIdentity, saveGrant } from '../../../../node/cluster/trust/trust.ts'
import { rotateAuthority } from '../../../../node/cluster/trust/trust-commands.ts'
import { TrustFolder } from '../../../../node/cluster/trust/trust-folder.ts'
import { dayMs, eventually, ProcessCluster, trustOptions } from './process-cluster.ts'

vi.setConfig({ testTimeout: 300_000 })

function keysOf(cluster: ProcessCluster, name: string) {
  return TrustFolder.open(cluster.at(`${name}/cluster/trust`), trustOptions)
}

async function expireCertificate(cluster: ProcessCluster, name: string, kind: 'trusted' | 'proxy') {
  const authority = (await readAuthority(await keysOf(cluster, 'b')))!
  const keys = await keysOf(cluster, name)
  const leaf = issueOwnLeaf(authority, (await readIdentity(keys))!, Date.now() - 400 * dayMs, kind)
  await saveGrant(keys, { leaf, roots: authority.roots })
}

test('without the founder, nodes join and restart after a year, and a revoked node stays out', async () => {
  await using cluster = new ProcessCluster()
  await cluster.form()
  await cluster.destroy('a')
  await Promise.all([cluster.add('relay', 'b', 'proxy'), cluster.add('stolen', 'c', 'proxy')])
  await cluster.expectNoLoss('b')
  await cluster.cli('cluster revoke b/cluster stolen')
  await cluster.expectStatus('c', { members: ['b', 'c', 'relay'] })
  await eventually(async () => expect(await (await keysOf(cluster, 'c')).names('revoked')).toHaveLength(1))
  await cluster.kill('b', 'c', 'relay', 'stolen')
  for (const name of ['b', 'c']) await expireCertificate(cluster, name, 'trusted')
  for (const name of ['relay', 'stolen']) await expireCertificate(cluster, name, 'proxy')

  const stolen = cluster.launch('stolen')
  await cluster.startAll('b', 'c', 'relay')
  await cluster.expectNoLoss('c')
  await eventually(() => expect(stolen.stderr).toContain('it is revoked'))
  await cluster.expectStatus('b', { members: ['b', 'c', 'relay'] })
  expect(cluster.hasAuthority('relay')).toBe(false)
})

test('outdated copies of the founder join the cluster instead of leading another', async () => {
  await using cluster = new ProcessCluster()
  await cluster.init('a')
  cpSync(cluster.at('a'), cluster.at('never-started'), { recursive: true })
  await cluster.start('a')
  await cluster.kill('a')
  cpSync(cluster.at('a'), cluster.at('sole-voter'), { recursive: true })
  await cluster.start('a')
  await Promise.all([cluster.add('b', 'a'), cluster.add('c', 'a')])
  for (const copy of ['never-started', 'sole-voter']) {
    for (const name of ['b', 'c']) await cluster.expectStatus(name, { voters: 3 })
    await cluster.destroy('a')
    cpSync(cluster.at(copy), cluster.at('a'), { recursive: true })
    await cluster.start('a', [...cluster.addresses('b'), ...cluster.addresses('c')])
    await cluster.expectStatus('a', { members: ['a', 'b', 'c'] })
  }
  expect(readdirSync(cluster.at('a/cluster'))).toContainEqual(expect.stringMatching(/^council\.outdated-/))

  // A rotation on any voter reaches the others.
  await cluster.kill('b')
  await rotateAuthority(cluster.at('b/cluster/trust'), trustOptions)
  await cluster.start('b')
  for (const name of ['a', 'c'])
    await eventually(async () =>
      expect((await readAuthority(await keysOf(cluster, name)))?.stage).toBe('published'),
    )
})

test('a backup taken under load restores one node, and then the whole cluster', async () => {
  await using cluster = new ProcessCluster()
  await cluster.form()
  const beforeBackup = structuredClone(cluster.acknowledged)
  const finished = new AbortController()
  const backup = cluster
    .cli('backup saved --whole-cluster --cluster b/cluster')
    .finally(() => finished.abort())
  const load = async () => {
    while (!finished.signal.aborted) await cluster.write('a')
  }
  const [output] = await Promise.all([backup, load()])
  expect(output).toContain('backed up a, b, c')
  await cluster.write('a')
  const restore = (name: string) =>
    `restore saved --node ${name} --journal ${name}/journal --cluster ${name}/cluster`

  await cluster.destroy('a')
  await cluster.cli(restore('a'))
  expect(existsSync(cluster.at('a/cluster/council'))).toBe(false)
  await cluster.start('a')
  await cluster.expectNoLoss('a')

  await cluster.destroy('a', 'b', 'c')
  await Promise.all(['a', 'b', 'c'].map((name) => cluster.cli(`${restore(name)} --whole-cluster`)))
  cluster.acknowledged = beforeBackup
  await cluster.startAll('a', 'b', 'c')
  await cluster.expectNoLoss('c')
})

test('a backup refuses while a dead node alone has records, and a partial one says what it lacks', async () => {
  await using cluster = new ProcessCluster({ mirrors: 0 })
  await cluster.init('a')
  await cluster.start('a')
  await cluster.add('b', 'a')
  await eventually(() => cluster.nodes.get('b')!.call('spawn', 'root-b'))
  cluster.acknowledged = new Map(['root-b', 'entity/e0', 'entity/e1', 'entity/e2'].map((path) => [path, []]))
  await cluster.write('a')
  expect(await cluster.cli('backup whole --whole-cluster --cluster a/cluster')).not.toContain('partial')
  await cluster.kill('b')
  await cluster.expectStatus('a', { members: ['a'] })
  const backup = 'backup saved --whole-cluster --cluster a/cluster'
  const lacking = /\d+ shards \(.*\) and 1 roots \(root-b\) on "b"/
  await expect(cluster.cli(backup)).rejects.toThrow(lacking)
  expect(existsSync(cluster.at('saved'))).toBe(false)
  expect(await cluster.cli(`${backup} --allow-partial`)).toMatch(lacking)
  const restore = 'restore saved --whole-cluster --journal new'
  await expect(cluster.cli(restore)).rejects.toThrow(lacking)
  expect(await cluster.cli(`${restore} --allow-partial`)).toMatch(lacking)
})

test('a survivor names the missing voters, and recovers the cluster without them', async () => {
  await using cluster = new ProcessCluster({ mirrors: 2 })
  await cluster.form()
  const recover = 'cluster recover c/cluster --lost a --lost b'
  await expect(cluster.cli(recover)).rejects.toThrow('folder-locked')
  await cluster.write('a')
  await cluster.kill('a', 'b', 'c')
  const waiting = cluster.launch('b')
  await eventually(() =>
    expect(waiting.stderr).toContain('2 of the last known voters (a, b, c); cannot reach a, c'),
  )
  await expect(cluster.cli(recover)).rejects.toThrow('other nodes are running (b)')
  await cluster.destroy('a', 'b')

  expect(await cluster.cli('cluster recover c/cluster')).toMatch(/a, b, this node[^]*Nothing was changed/)
  expect(await cluster.cli(recover)).toContain('the only voter')
  await cluster.start('c')
  for (const name of ['a', 'b']) await cluster.nodes.get('c')!.call('accept-loss', name)
  await cluster.expectNoLoss('c')
  await Promise.all([cluster.add('a', 'c'), cluster.add('d', 'c')])
  await cluster.expectStatus('d', { voters: 3, members: ['a', 'c', 'd'] })
  await cluster.expectNoLoss('d')
})

test('after two of three disks are lost, the backup and the survivor each give the writes that they have', async () => {
  await using cluster = new ProcessCluster()
  await cluster.form()
  await cluster.cli('backup saved --whole-cluster --cluster c/cluster')
  const backedUp = structuredClone(cluster.acknowledged)
  await cluster.write('a')
  await cluster.kill('a', 'b', 'c')
  await cluster.destroy('a', 'b')
  cluster.acknowledged = backedUp.set('root-c', cluster.acknowledged.get('root-c')!)

  await cluster.cli('cluster recover c/cluster --lost a --lost b')
  await cluster.start('c')
  for (const name of ['a', 'b']) {
    await cluster.cli(`restore saved --node ${name} --journal ${name}/journal`)
    await cluster.add(name, 'c')
  }
  for (const name of ['a', 'b']) await cluster.nodes.get('c')!.call('accept-loss', name)
  await cluster.expectNoLoss('c')
  await cluster.expectStatus('a', { voters: 3, members: ['a', 'b', 'c'] })
})

test('a backup that is as long as the council last heard does not serve until the loss is accepted', async () => {
  await using cluster = new ProcessCluster()
  await cluster.form()
  await cluster.cli('backup saved --whole-cluster --cluster c/cluster')
  await cluster.kill('a', 'b', 'c')
  await cluster.destroy('a', 'b')

  await cluster.cli('cluster recover c/cluster --lost a --lost b')
  await cluster.start('c')
  for (const name of ['a', 'b']) {
    await cluster.cli(`restore saved --node ${name} --journal ${name}/journal`)
    await cluster.add(name, 'c')
  }
  expect((await cluster.nodes.get('b')!.call('awaited')).toSorted()).toEqual(['a', 'b'])
  await cluster.nodes.get('c')!.call('accept-loss', 'a')
  await cluster.nodes.get('c')!.call('accept-loss', 'b')
  await cluster.expectNoLoss('c')

  await cluster.kill('a', 'b', 'c')
  await cluster.startAll('a', 'b', 'c')
  await cluster.expectNoLoss('a')
})
