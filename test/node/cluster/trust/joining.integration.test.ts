// Join tokens are single-use and expire, even across crashes.
import { expect, test } from 'vitest'
import { sha256 } from '../../../../transports/libp2p/identity/keys.ts'
import { IdentityKey } from '../../../../transports/libp2p/identity/identity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { RateLimiter } from '../../../../node/platform/rate-limiter.ts'
import { joinCluster, makeToken } from '../../../../node/cluster/trust/trust-commands.ts'
import {
  joinsAtOnceMax,
  joinSourcesMax,
  joinTriesMax,
  joinTryWindowMsDefault,
} from '../../../../node/cluster/trust/join/join-server.ts'
import { Authority } from '../../../../node/cluster/trust/authority.ts'
import { readJoinRequest } from '../../../../node/cluster/trust/join/join-request.ts'
import { readJoinResponse, writeJoinResponse } from '../../../../node/cluster/trust/join/join-response.ts'
import { readToken, writeToken } from '../../../../node/cluster/trust/join/join-token.ts'
import { requestJoin, requestRenewal } from '../../../../node/cluster/trust/join/request-join.ts'
import { tokenLifeMsDefault, tokensMax, TokenStore } from '../../../../node/cluster/trust/join/token-store.ts'
import { address, askOf, binding, TrustFixture } from './trust-fixture.ts'
import type { Trust } from '../../../../node/cluster/trust/trust.ts'
import type { Founded } from '../../../../node/cluster/trust/trust-commands.ts'

const code = (name: string): unknown => expect.objectContaining({ code: name })
/** The rejection as the client sees it. */
const refused = (name: string): unknown =>
  expect.objectContaining({ code: 'join-refused', details: { code: name } })

async function founded(): Promise<{ room: TrustFixture; founder: Trust }> {
  const fixture = new TrustFixture()
  await fixture.found('/a')
  return { room: fixture, founder: await fixture.open('/a') }
}

test('a node joins the cluster with a token', async () => {
  const { room: fixture, founder } = await founded()
  const joined = await fixture.join('/b', await fixture.token('/a'), founder)
  await using trust = await fixture.open('/b')
  expect(joined).toEqual({ cluster: founder.cluster, peer: trust.identity.peer })
  expect(trust.credentials.current).toMatchObject({
    cluster: founder.cluster,
    roots: founder.credentials.roots,
    endsMs: fixture.clock.wall() + 86_400_000,
  })
  expect(trust.joinServer).toBeUndefined()
  expect(founder.joinServer?.counts).toEqual(new Map([['joined', 1]]))
})

test('a token is one word with the addresses and the root fingerprint', async () => {
  const { room: fixture, founder } = await founded()
  const text = await fixture.token('/a')
  expect(text).toMatch(/^troupe-join-1\.[\w-]{100,400}$/)
  const token = readToken(`  ${text}\n`)
  expect(token).toMatchObject({
    cluster: founder.cluster,
    fingerprint: founder.authority?.fingerprint,
    endsMs: fixture.clock.wall() + tokenLifeMsDefault,
    addresses: [address],
  })
  expect(writeToken(token)).toBe(text)
})

test('the secret of a token is never sent', async () => {
  const { room: fixture, founder } = await founded()
  const token = readToken(await fixture.token('/a'))
  const applicant = { identity: IdentityKey.make(), clock: fixture.clock, binding }
  let sent = Buffer.alloc(0)
  await requestJoin(token, applicant, (request) => {
    sent = Buffer.from(request)
    return askOf(founder)(request)
  })
  expect(sent.length).toBeGreaterThan(1_000)
  expect(sent.includes(Buffer.from(token.secret))).toBe(false)
  expect(sent.includes(Buffer.from(sha256(token.secret)))).toBe(false)
})

test('the secret of a token is never stored', async () => {
  const { room: fixture } = await founded()
  const { secret, id } = readToken(await fixture.token('/a'))
  const folder = await fixture.folder('/a')
  const record = await folder.read(`tokens/${id}`)
  expect(Buffer.from(record ?? []).includes(Buffer.from(secret))).toBe(false)
  for (const path of fixture.disk.files()) {
    expect(Buffer.from(fixture.disk.contents(path)).includes(Buffer.from(secret))).toBe(false)
  }
})

test('a node has the kind of its token, also after renewal', async () => {
  const { room: fixture, founder } = await founded()
  expect(founder.kind).toBe('initial')
  for (const kind of ['trusted', 'local', 'proxy'] as const) {
    await fixture.join(
      `/${kind}`,
      await makeToken('/a', { ...fixture.options, addresses: [address], kind }),
      founder,
    )
    await using trust = await fixture.open(`/${kind}`)
    expect(trust.kind).toBe(kind)
    await trust.renew(askOf(founder, { peer: trust.identity.peer }), binding)
    expect(trust.kind).toBe(kind)
  }
})

test('rejects a spent token from a second node', async () => {
  const { room: fixture, founder } = await founded()
  const token = await fixture.token('/a')
  await fixture.join('/b', token, founder)
  await expect(fixture.join('/c', token, founder)).rejects.toThrow(refused('token-spent'))
  expect(founder.joinServer?.counts.get('token-spent')).toBe(1)
})

test('exactly one of two concurrent nodes joins with the same token', async () => {
  const { room: fixture, founder } = await founded()
  const token = await fixture.token('/a')
  const paths = ['/b', '/c', '/d', '/e']
  const results = await Promise.allSettled(paths.map((path) => fixture.join(path, token, founder)))
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
  expect(founder.joinServer?.counts).toEqual(
    new Map([
      ['joined', 1],
      ['token-spent', 3],
    ]),
  )
})

test('only the node that spent a token may reuse it until it expires', async () => {
  const { room: fixture, founder } = await founded()
  const token = await fixture.token('/a')
  const lossy = { ...fixture.options, call: async () => ({ binding, ask: lostAnswer(founder) }) }
  await expect(joinCluster('/b', token, lossy)).rejects.toThrow('the connection broke')
  await expect(fixture.join('/c', token, founder)).rejects.toThrow(refused('token-spent'))
  const joined = await fixture.join('/b', token, founder)
  await using trust = await fixture.open('/b')
  expect(trust.identity.peer).toBe(joined.peer)
  await fixture.clock.advance(tokenLifeMsDefault)
  const identity = trust.identity
  const applicant = { identity, clock: fixture.clock, binding }
  await expect(
    requestJoin({ ...readToken(token), endsMs: Infinity }, applicant, askOf(founder)),
  ).rejects.toThrow(refused('token-expired'))
})

function lostAnswer(founder: Trust): (request: Uint8Array) => Promise<Uint8Array> {
  return async (request) => {
    await askOf(founder)(request)
    throw new Error('the connection broke')
  }
}

test('an expired token is neither sent nor accepted', async () => {
  const { room: fixture, founder } = await founded()
  const token = await fixture.token('/a', 60_000)
  await fixture.clock.advance(60_000)
  await expect(fixture.join('/b', token, founder)).rejects.toThrow(code('token-expired'))
  expect(founder.joinServer?.counts.size).toBe(0)
})

test('a wrong secret is indistinguishable from an unknown token', async () => {
  const { room: fixture, founder } = await founded()
  const token = readToken(await fixture.token('/a'))
  const guessed = writeToken({ ...token, secret: new Uint8Array(32) })
  const invented = writeToken({ ...token, id: '0123456789abcdef' })
  for (const [path, text] of [['/b', guessed] as const, ['/c', invented] as const]) {
    await expect(fixture.join(path, text, founder)).rejects.toThrow(refused('token-unknown'))
  }
  expect(await fixture.join('/d', writeToken(token), founder)).toMatchObject({ cluster: founder.cluster })
})

test('rejects tokens and responses of another cluster', async () => {
  const { room: fixture, founder } = await founded()
  await fixture.found('/other')
  await using other = await fixture.open('/other')
  const token = await fixture.token('/other')
  await expect(fixture.join('/b', token, founder)).rejects.toThrow(refused('cluster-foreign'))
  // A foreign authority with the same cluster id.
  const lying = { ...readToken(token), fingerprint: founder.authority?.fingerprint ?? '' }
  await expect(fixture.join('/c', writeToken(lying), other)).rejects.toThrow(code('authority-foreign'))
})

test('rejects a response that lists the trusted root but is signed by another', async () => {
  const { room: fixture, founder } = await founded()
  const impostor = Authority.make(founder.cluster, fixture.clock.wall())
  const applicant = { identity: IdentityKey.make(), clock: fixture.clock, binding }
  const ask = async (request: Uint8Array): Promise<Uint8Array> => {
    const certificate = impostor.issue(readJoinRequest(request, binding), 'trusted', fixture.clock.wall())
    const roots = [...impostor.roots, ...founder.credentials.roots]
    return writeJoinResponse({ kind: 'granted', certificate, roots })
  }
  const token = readToken(await fixture.token('/a'))
  await expect(requestJoin(token, applicant, ask)).rejects.toThrow(code('certificate-invalid'))
  const { leaf, roots } = founder.credentials
  const former = { leaf, roots, cluster: founder.cluster }
  const renewal = requestRenewal(former, { ...applicant, identity: founder.identity }, ask)
  await expect(renewal).rejects.toThrow(code('certificate-invalid'))
})

test('a folder belongs to one node of one cluster', async () => {
  const { room: fixture, founder } = await founded()
  await fixture.join('/b', await fixture.token('/a'), founder)
  const again = await fixture.token('/a')
  await expect(fixture.join('/b', again, founder)).rejects.toThrow(code('trust-taken'))
  await fixture.found('/other')
  const elsewhere = await fixture.token('/other')
  await expect(fixture.join('/a', elsewhere, founder)).rejects.toThrow(code('folder-locked'))
})

test('rejects a request bound to another channel', async () => {
  const { room: fixture, founder } = await founded()
  const stolen = founder.joinServer
  const token = await fixture.token('/a')
  const call = async (): Promise<{
    binding: Uint8Array
    ask: (request: Uint8Array) => Promise<Uint8Array>
  }> => ({
    binding: new Uint8Array(32).fill(8),
    ask: askOf(founder),
  })
  await expect(joinCluster('/b', token, { ...fixture.options, call })).rejects.toThrow(
    refused('join-unproven'),
  )
  expect(stolen?.counts.get('join-unproven')).toBe(1)
  expect(await fixture.join('/c', token, founder)).toBeDefined()
})

test('rejects the response to another request', async () => {
  const { room: fixture, founder } = await founded()
  const identity = IdentityKey.make()
  const token = readToken(await fixture.token('/a'))
  const applicant = { identity, clock: fixture.clock, binding }
  let first: Uint8Array | undefined
  await requestJoin(token, applicant, async (request) => (first = await askOf(founder)(request)))
  await expect(requestJoin(token, applicant, async () => first ?? new Uint8Array(0))).rejects.toThrow(
    code('leaf-foreign'),
  )
})

test('a revoked node gets no certificate, with whatever token', async () => {
  const { room: fixture, founder } = await founded()
  const { peer } = await fixture.join('/b', await fixture.token('/a'), founder)
  await using trust = await fixture.open('/b')
  await founder.revoke({ kind: 'peer', value: peer, atMs: 0, reason: 'stolen' })
  const token = readToken(await fixture.token('/a'))
  const applicant = { identity: trust.identity, clock: fixture.clock, binding }
  await expect(requestJoin(token, applicant, askOf(founder))).rejects.toThrow(refused('peer-revoked'))
})

test('creating a token requires the authority key', async () => {
  const { room: fixture, founder } = await founded()
  await fixture.join('/b', await fixture.token('/a'), founder)
  await expect(fixture.token('/b')).rejects.toThrow(code('authority-missing'))
  await using trust = await fixture.open('/b')
  await expect(trust.rotate()).rejects.toThrow(code('authority-missing'))
  await expect(trust.renewLocally()).rejects.toThrow(code('authority-missing'))
})

test('limits token lifetime, addresses and count', { timeout: 30_000 }, async () => {
  const { room: fixture, founder } = await founded()
  await expect(fixture.token('/a', 10)).rejects.toThrow(code('life-invalid'))
  for (const addresses of [
    ['has a space'],
    [''],
    ['x'.repeat(257)],
    Array.from({ length: 9 }, () => address),
  ]) {
    await expect(makeToken('/a', { ...fixture.options, addresses })).rejects.toThrow(code('address-invalid'))
  }
  const store = new TokenStore(founder.folder)
  const order = { addresses: [address], fingerprint: founder.authority?.fingerprint ?? '', lifeMs: 60_000 }
  for (let count = 0; count < tokensMax; count += 100) await store.make(order, fixture.clock.wall())
  const names = (await founder.folder.names('tokens')).length
  expect(names).toBe(tokensMax / 100)
  // Fill the store with copies of one record.
  const [one = ''] = await founder.folder.names('tokens')
  const record = (await founder.folder.read(`tokens/${one}`)) ?? new Uint8Array(0)
  for (let count = names; count < tokensMax; count++) {
    await founder.folder.write(`tokens/${count.toString(16).padStart(16, '0')}`, record)
  }
  await expect(store.make(order, fixture.clock.wall())).rejects.toThrow(code('tokens-full'))
  await fixture.clock.advance(60_000)
  await store.make(order, fixture.clock.wall())
  expect(await founder.folder.names('tokens')).toHaveLength(1)
})

test('rejects a malformed token', () => {
  for (const text of ['', 'troupe-join-1.', 'troupe-join-1.AAAA', 'troupe-join-2.AAAA', 'x'.repeat(10_000)]) {
    expect(() => readToken(text)).toThrow(code('token-invalid'))
  }
})

test('rate limits each source address separately', async () => {
  const { room: fixture, founder } = await founded()
  const ask = (source: string): Promise<Uint8Array> => askOf(founder, { source })(new Uint8Array(3))
  const codes = async (source: string): Promise<string> => {
    const answer = readJoinResponse(await ask(source))
    return answer.kind === 'refused' ? answer.code : 'granted'
  }
  for (let count = 0; count < joinTriesMax; count++) expect(await codes('10.0.0.1')).toBe('join-malformed')
  expect(await codes('10.0.0.1')).toBe('join-crowded')
  expect(await codes('10.0.0.2')).toBe('join-malformed')
  await fixture.clock.advance(joinTryWindowMsDefault)
  expect(await codes('10.0.0.1')).toBe('join-malformed')
})

test('bounds the number of tracked addresses', async () => {
  const fixture = new TrustFixture()
  const gate = new RateLimiter(fixture.clock, {
    limit: joinTriesMax,
    everyMs: joinTryWindowMsDefault,
    keysMax: joinSourcesMax,
  })
  for (let count = 0; count <= joinTriesMax; count++) gate.take('first')
  expect(gate.take('first')).toBe(false)
  for (let count = 0; count < joinSourcesMax; count++) gate.take(`other ${count}`)
  expect(gate.take('first')).toBe(true)
})

test('more requests at once than allowed are refused, not queued', async () => {
  const { room: fixture, founder } = await founded()
  const text = await fixture.token('/a')
  const paths = Array.from({ length: joinsAtOnceMax + 5 }, (_, index) => `/n${index}`)
  const requests: Uint8Array[] = []
  const keep = {
    ...fixture.options,
    call: async () => ({
      binding,
      ask: async (request: Uint8Array) => (requests.push(request), new Uint8Array(0)),
    }),
  }
  for (const path of paths)
    await expect(joinCluster(path, text, keep)).rejects.toThrow(code('join-malformed'))
  await Promise.all(requests.map((request) => askOf(founder)(request)))
  expect(founder.joinServer?.counts.get('join-crowded')).toBe(5)
  expect(founder.joinServer?.counts.get('joined')).toBe(1)
})

test('reports disk errors to the operator, not the client', async () => {
  const { room: fixture, founder } = await founded()
  const token = readToken(await fixture.token('/a'))
  fixture.disk.hook = ({ op }) => (op === 'sync' ? { fail: 'full' } : undefined)
  const heard: Fault[] = []
  const applicant = { identity: IdentityKey.make(), clock: fixture.clock, binding }
  const caller = { source: '10.0.0.9', binding }
  const answer = requestJoin(token, applicant, (request) =>
    Promise.resolve(founder.joinServer?.answer(request, caller, (fault) => heard.push(fault)) ?? request),
  )
  await expect(answer).rejects.toThrow(refused('join-failed'))
  expect(heard).toEqual([code('disk-failed')])
  fixture.disk.hook = undefined
  expect(await requestJoin(token, applicant, askOf(founder))).toBeDefined()
})

test(
  'a crash at any moment of a join never lets a second node in with its token',
  { timeout: 60_000 },
  async () => {
    const { room: fixture, founder } = await founded()
    const text = await fixture.token('/a')
    const first = IdentityKey.make()
    const second = IdentityKey.make()
    let granted = false
    const worlds: { readonly room: TrustFixture; readonly wasGranted: boolean }[] = []
    fixture.disk.hook = () => {
      for (const disk of fixture.disk.crashStates({ samples: 8 }))
        worlds.push({ room: fixture.after(disk), wasGranted: granted })
      return undefined
    }
    const applicant = { identity: first, clock: fixture.clock, binding }
    await requestJoin(readToken(text), applicant, askOf(founder))
    granted = true
    for (const disk of fixture.disk.crashStates())
      worlds.push({ room: fixture.after(disk), wasGranted: true })
    fixture.disk.hook = undefined
    expect(worlds.length).toBeGreaterThan(10)
    for (const world of worlds) {
      await using again = await world.room.open('/a')
      const tried = requestJoin(readToken(text), { ...applicant, identity: second }, askOf(again)).then(
        () => 'in',
        (error: unknown) => (Fault.is(error) ? String(error.details?.['code']) : 'another'),
      )
      const outcome = await tried
      if (world.wasGranted) expect(outcome).toBe('token-spent')
      else expect(['in', 'token-spent']).toContain(outcome)
      const back = requestJoin(readToken(text), applicant, askOf(again)).then(
        () => 'in',
        () => 'out',
      )
      expect(await back).toBe(outcome === 'in' ? 'out' : 'in')
    }
  },
)

test(
  'after a crash the joining node has joined or can retry with the same token',
  { timeout: 60_000 },
  async () => {
    const { room: fixture, founder } = await founded()
    const text = await fixture.token('/a')
    const nodeRoom = new TrustFixture(fixture.clock)
    const worlds: TrustFixture[] = []
    const remember = (samples: number): undefined => {
      for (const disk of nodeRoom.disk.crashStates({ samples })) worlds.push(nodeRoom.after(disk))
    }
    const ask = async (request: Uint8Array): Promise<Uint8Array> => {
      // From here on the token may be spent.
      nodeRoom.disk.hook = () => remember(4)
      remember(20)
      return askOf(founder)(request)
    }
    const call = async (): Promise<{ binding: Uint8Array; ask: typeof ask }> => ({ binding, ask })
    const joined = await joinCluster('/b', text, { ...nodeRoom.options, call })
    nodeRoom.disk.hook = undefined
    remember(20)
    expect(worlds.length).toBeGreaterThan(10)
    const outcomes = new Set<string>()
    for (const world of worlds) outcomes.add(await comeBack(world, text, founder, joined))
    expect([...outcomes].toSorted()).toEqual(['joined', 'joined again'])
  },
)

async function comeBack(world: TrustFixture, text: string, founder: Trust, joined: Founded): Promise<string> {
  try {
    await using trust = await world.open('/b')
    return trust.identity.peer === joined.peer ? 'joined' : 'another'
  } catch (error) {
    if (!Fault.is(error) || error.code !== 'trust-missing') throw error
  }
  const again = await world.join('/b', text, founder)
  return again.peer === joined.peer ? 'joined again' : 'another'
}
