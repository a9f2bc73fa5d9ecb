// Untrusted nodes in a PostgreSQL cluster: they join with a token, and never get the URL or the secret.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { compactCouncil } from '../../../../node/stores/postgres/housekeeping.ts'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { Database } from '../../../../node/stores/postgres/database.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { freePort } from '../../../support/programs.ts'
import { runCli, serveInProcess } from '../../../support/serve.ts'
import { avatar } from '../../cluster/moves/avatar.ts'
import { app, list, rootList } from './lists-app.ts'
import { eventually, freshUrl, secret } from './servers.ts'
import { joinWith, load, passphrase, patient, scratchFolder, startTrusted } from './untrusted-nodes.ts'
import { closedSetting } from '../../../../node/cluster/authorization/message-filters.ts'
import type { Node } from 'troupe'
import type { PostgresServer } from '../../../support/postgres.ts'

const namesSeenBy = (node: Node) => [...node.cluster!.facts.members()].map(({ name }) => name).toSorted()

describe.skipIf(postgresBin() === undefined)('an untrusted node of a PostgreSQL cluster', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  test('joins and is revoked with the commands of the guide', async () => {
    const url = freshUrl(server)
    await using home = await serveInProcess({ name: 'home', store: { url, secret }, apps: [app] })
    const env = { TROUPE_STORE: url, TROUPE_CLUSTER_SECRET: secret }
    const folder = scratchFolder()
    const passphraseFile = join(folder, 'passphrase')
    writeFileSync(passphraseFile, passphrase, { mode: 0o600 })
    const cluster = { folder: join(folder, 'cluster'), passphraseFile }
    const { stdout: token } = await runCli(['store', 'token'], { env })
    const joinArgs = ['cluster', 'join', cluster.folder, '-', '--passphrase-file', passphraseFile]
    expect(await runCli(joinArgs, { input: token })).toMatchObject({ code: 0 })
    await expect(joinWith(scratchFolder(), token.trim())).rejects.toThrow('token-spent')
    await expect(startNode({ cluster, journal: join(folder, 'journal') })).rejects.toThrow(
      'Cannot use a journal',
    )

    await using laptop = await serveInProcess({ name: 'laptop', cluster, apps: [app] })
    await expect(laptop.node.entity(list, 'ada').ask('items', undefined, patient)).rejects.toMatchObject({
      code: 'message-denied',
    })
    home.node.cluster!.messageFilters.open('test', () => true)
    expect(await laptop.node.entity(list, 'ada').ask('add', 'from the laptop', patient)).toBe(0)
    expect(await home.node.entity(list, 'ada').ask('items', undefined, patient)).toEqual(['from the laptop'])

    const findings = await laptop.node.apps.call<{ level: string }[]>('service check')
    expect(findings.filter(({ level }) => level === 'problem')).toEqual([])

    expect(await runCli(['store', 'revoke', 'laptop'], { env })).toMatchObject({ code: 0 })
    await eventually(() => expect(namesSeenBy(home.node)).toEqual(['home']))
    await eventually(() => !laptop.node.cluster!.mayAct)
  })

  test('hosts unrestricted actors only, has no authority, and outlives the trusted nodes', async () => {
    const url = freshUrl(server)
    const port = await freePort()
    const [a, b] = await Promise.all([startTrusted(url, 'a', port), startTrusted(url, 'b')])
    await a.cluster!.settings.delete(closedSetting.key)
    // The laptop must start from a snapshot of several chunks.
    await Promise.all(
      Array.from({ length: 40 }, (_, index) => a.cluster!.settings.set(`k${index}`, 'x'.repeat(4_000))),
    )
    const database = await openDatabase(url)
    onTestFinished(() => database.close())
    await compactCouncil(database, a.cluster!.councilClient.directory, 1)
    const tokens = b.cluster!.joinTokens!
    await expect(tokens.create({})).rejects.toMatchObject({ code: 'argument-invalid' })
    const { id, token } = await tokens.create({ kind: 'local' })
    const folder = scratchFolder()
    const { peer } = await joinWith(folder, token)
    expect(await a.cluster!.joinTokens!.usedBy(id)).toBe(peer)
    const cluster = {
      folder,
      passphrase,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      seeds: [`/ip4/127.0.0.1/tcp/${port}`],
    }
    await using laptop = await startNode({ name: 'laptop', cluster, apps: [app], load, log: false })
    expect(laptop.cluster!.settings.get('k39')).toHaveLength(4_000)

    await expect(laptop.cluster!.settings.set('k0', 'y')).rejects.toMatchObject({
      code: 'proposal-forbidden',
    })
    const durable = await a.spawn(rootList, 'durable')
    await expect(a.move(durable, { node: 'laptop' })).rejects.toMatchObject({ code: 'move-refused' })
    const guest = await a.spawn(avatar, 'guest')
    guest.tell('say', 1)
    await a.move(guest, { node: 'laptop' })
    const { member } = laptop.cluster!
    await a.stop()
    expect(await b.lookup(avatar, 'guest').ask('heard', undefined, patient)).toEqual([1])
    expect(await laptop.entity(list, 'ada').ask('add', 'first', patient)).toBe(0)
    expect(laptop.cluster!.member).toBe(member)

    await b.stop()
    await eventually(() => !laptop.cluster!.mayAct)
    const next = await startTrusted(url, 'next', port)
    await eventually(() => laptop.cluster!.mayAct && namesSeenBy(laptop).join() === 'laptop,next')
    expect(await laptop.entity(list, 'ada').ask('add', 'second', patient)).toBe(1)

    // Without renewals, as after a crash, the lease expires.
    await laptop.cluster!.councilClient.close()
    await eventually(() => expect(namesSeenBy(next)).toEqual(['next']))
  })

  test.each([17, 72])('renews a certificate of %i hours ago at the address of its issuer', async (hours) => {
    const realNow = Date.now
    const past = vi.spyOn(Date, 'now').mockImplementation(() => realNow() - hours * 3_600_000)
    onTestFinished(() => past.mockRestore())
    using _ = vi.spyOn(Database.prototype, 'wallMs').mockImplementation(async () => Date.now())
    const url = freshUrl(server)
    const port = await freePort()
    const first = await startTrusted(url, 'first', port)
    const folder = scratchFolder()
    await joinWith(folder, (await first.cluster!.joinTokens!.create({ kind: 'local' })).token)
    // The next node has the same address, but another peer id.
    const { peer, name, addresses } = first.cluster!.facts.memberByName('first')!
    writeFileSync(join(folder, 'peers.json'), JSON.stringify([{ peer, name, addresses }]))
    await first.stop()
    past.mockRestore()

    const leaf = () => readFileSync(join(folder, 'trust', 'leaf.sealed'), 'hex')
    const before = leaf()
    const next = await startTrusted(url, 'next', port)
    await next.cluster!.settings.delete(closedSetting.key)
    const cluster = { folder, passphrase }
    await using laptop = await startNode({ name: 'laptop', cluster, apps: [app], log: false })
    await eventually(() => leaf() !== before)
    expect(await laptop.entity(list, 'ada').ask('add', 'renewed', patient)).toBe(0)
  })
})
