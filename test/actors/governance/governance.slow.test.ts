// Proposals, ballots, credits, contracts and execution on one node.
import { generateVoterKey, signBallot, verifyProposal } from 'troupe/governance'
import { ledger } from 'troupe/ledger'
import { expect, test, vi } from 'vitest'
import { codeOf, people, startGovernance } from './support.ts'

vi.setConfig({ testTimeout: 60_000 })

test('lets the administrator decide alone by default, and records the vote in the ledger', async () => {
  const { node, gov } = await startGovernance({})
  const first = await gov.propose({ id: 'repair/1', kind: 'repair', title: 'Restart' })
  expect(await gov.propose({ id: 'repair/1', title: 'Other' })).toEqual(first)
  expect(await node.apps.call('proposal vote', { id: first.id, choice: 'yes' })).toMatchObject({
    status: 'passed',
  })
  const entries = await ledger(node).entries({ subject: first.id })
  expect(entries.map(({ kind }) => kind).toReversed()).toEqual([
    'proposal.opened',
    'proposal vote',
    'vote.cast',
    'proposal.passed',
    'proposal vote',
  ])
  expect(await gov.list({ status: 'passed' })).toMatchObject([{ id: first.id }])
  expect(await codeOf(gov.get('missing'))).toBe('proposal-unknown')
})

test('refuses forged, duplicate, ineligible and late ballots without counting them', async () => {
  const key = generateVoterKey()
  const { node, gov } = await startGovernance({
    voters: [{ name: 'ada', publicKey: key.publicKey }, ...people.slice(1)],
  })
  const proposal = await gov.propose({ title: 'One' })
  const other = await gov.propose({ title: 'One' })
  await node.apps.call('voter add', { name: 'newcomer' })
  await node.apps.call('voter remove', { name: 'bob' })
  const vote = { voter: 'ada', choice: 'yes' }
  const ballot = signBallot(proposal, vote, key)
  for (const [given, code] of [
    [signBallot(proposal, vote, generateVoterKey()), 'ballot-forged'],
    [{ ...ballot, choice: 'no' }, 'ballot-forged'],
    [{ ...ballot, voter: 'bob' }, 'ballot-forged'],
    [{ ...ballot, proposal: other.id }, 'ballot-forged'],
    [{ ...ballot, signature: 'AAAA' }, 'ballot-forged'],
    [{ ...ballot, voter: 'newcomer' }, 'ballot-ineligible'],
    [{ ...ballot, votes: -1 }, 'ballot-invalid'],
    [signBallot(proposal, { ...vote, votes: 2 }, key), 'ballot-invalid'],
    [null, 'ballot-invalid'],
    [ballot, 'accepted'],
    [ballot, 'ballot-duplicate'],
    [signBallot(proposal, { ...vote, choice: 'no' }, key), 'ballot-duplicate'],
  ])
    expect(await codeOf(gov.submit(given))).toBe(code)
  expect(await codeOf(gov.vote(other.id, vote))).toBe('ballot-forbidden')
  await gov.vote(proposal.id, { voter: 'bob', choice: 'yes' })
  expect(await codeOf(gov.vote(proposal.id, { voter: 'eve', choice: 'no' }))).toBe('ballot-late')
  expect((await gov.get(proposal.id)).tally).toEqual({ eligible: 3, cast: 2, yes: 2, no: 0, abstain: 0 })
})

test('expires a proposal across a restart, and keeps ballots and digests', async () => {
  const first = await startGovernance()
  const kept = await first.gov.propose({
    title: 'Да 🙂',
    data: { b: 2 ** 53, 1: [null, 0.1], constructor: 'x' },
  })
  await first.gov.vote(kept.id, { voter: 'ada', choice: 'yes' })
  const { id } = await first.gov.propose({ title: 'Short', durationMs: 300 })
  await first.node.stop()
  const { gov, approve } = await startGovernance(undefined, first.data)
  await expect.poll(() => gov.list({ status: 'expired' }), { timeout: 30_000 }).toMatchObject([{ id }])
  await expect(gov.vote(id, { voter: 'ada', choice: 'yes' })).rejects.toThrow('the deadline was')
  await approve(kept.id, ['bob'])
  expect(await verifyProposal(await gov.export(kept.id))).toMatchObject({
    status: 'passed',
    digest: kept.digest,
  })
  expect(await verifyProposal(await gov.export(id))).toMatchObject({ status: 'expired' })
})

test('charges n² credits to the identity across concurrent proposals, and refunds a withdrawal', async () => {
  const { node, gov } = await startGovernance()
  const ids = ['a', 'b', 'c']
  for (const id of ids) await gov.propose({ id, title: id, rule: 'quadratic' })
  const codes = await Promise.all(
    ids.map((id) => codeOf(gov.vote(id, { voter: 'ada', choice: 'yes', votes: 7 }))),
  )
  expect(codes.filter((code) => code !== 'accepted')).toEqual(['ballot-over-budget'])
  await node.apps.call('voter remove', { name: 'ada' })
  await node.apps.call('voter add', { name: 'ada' })
  const [decided, withdrawn] = ids.filter((_, index) => codes[index] === 'accepted')
  await gov.vote(decided, { voter: 'bob', choice: 'no', votes: 6 })
  expect(await gov.vote(decided, { voter: 'eve', choice: 'abstain' })).toMatchObject({ status: 'passed' })
  await gov.withdraw(withdrawn)
  expect((await gov.voters()).map(({ name, credits }) => `${name} ${credits}`)).toEqual([
    'bob 64',
    'eve 100',
    'ada 51',
  ])
})

test('runs a passed command once, also after a failure or a restart', async () => {
  const { node, as, approve, runs, data } = await startGovernance()
  const propose = (release) =>
    as('ada', 'proposal create', {
      title: release,
      kind: 'command',
      payload: { name: 'deploy', input: { release } },
    })
  const [good, broken, later] = await Promise.all(['v2', 'broken', 'v3'].map(propose))
  expect(await Promise.all([approve(good.id), approve(broken.id)])).toMatchObject([
    { execution: { status: 'done', node: 'one' } },
    { execution: { status: 'failed', error: 'The release is broken' } },
  ])
  await node.stop()
  const next = await startGovernance(undefined, data)
  await next.approve(later.id)
  expect([runs.toSorted(), next.runs]).toEqual([['broken', 'v2'], ['v3']])
})

test('lets no single voter or operator avoid the vote', async () => {
  const { node, as, approve, gov } = await startGovernance({
    voters: people,
    rule: 'two-thirds',
    locked: true,
  })
  const command = { title: 'x', kind: 'command', payload: { name: 'deploy', input: { release: 'v2' } } }
  const secret = { payload: { name: 'secret set', input: { name: 'a', value: 'b' } } }
  for (const extra of [
    { voter: ['ada'] },
    { rule: 'majority' },
    { rule: 'quadratic' },
    { quorum: 0 },
    secret,
  ])
    expect(await codeOf(as('ada', 'proposal create', { ...command, ...extra }))).toBe('proposal-invalid')
  expect(await codeOf(as('ada', 'voter add', { name: 'kim' }))).toBe('access-denied')
  expect(await codeOf(node.apps.call('voter add', { name: 'kim' }))).toBe('change-forbidden')
  expect(await codeOf(node.apps.call('ask', { actor: 'governance/registry', message: 'change' }))).toBe(
    'message-forbidden',
  )
  const add = () => as('ada', 'voter add', { name: 'kim', propose: true })
  const [first, second] = [await add(), await add()]
  expect(await codeOf(as('bob', 'proposal withdraw', { id: first.id }))).toBe('access-denied')
  expect((await approve(first.id)).execution.status).toBe('done')
  expect((await approve(second.id)).execution.status).toBe('failed')
  expect(await gov.voters()).toHaveLength(4)
})

test('collects the ballots of policies, and makes a failing policy abstain', async () => {
  const bodies = {
    buyer: "return { choice: data.risk < 0.5 ? 'yes' : 'no', votes: Math.sqrt(credits) }",
    critic: "return 'no'",
    endless: 'for (;;) {}',
    greedy: "return { choice: 'no', votes: 11 }",
    silent: 'return null',
  }
  const voters = Object.entries(bodies).map(([name, body]) => ({
    name,
    policy: `function vote({ data }, { credits }) { ${body} }`,
  }))
  const { gov } = await startGovernance({ voters })
  const { id } = await gov.propose({ title: 'Scale out', rule: 'quadratic', data: { risk: 0.2 } })
  const { status, tally, ballots } = await gov.wait(id)
  expect({ status, ...tally }).toMatchObject({ status: 'passed', yes: 10, no: 1, abstain: 3 })
  expect(ballots.find(({ voter }) => voter === 'greedy').reason).toContain('costs 121 credits')
})

test('holds a majority until the frozen contract is satisfied, and detects an edited export', async () => {
  const { node, gov, approve } = await startGovernance()
  const source =
    "function check({ ballots }) { return ballots.some((b) => b.voter === 'eve' && b.choice === 'yes') || 'needs eve' }"
  await node.apps.call('contract set', { name: 'review', source, kind: ['release.*'] })
  const { id } = await gov.propose({ title: 'Release', kind: 'release.major' })
  expect((await approve((await gov.propose({ title: 'Other' })).id)).contracts).toEqual([])
  await node.apps.call('contract remove', { name: 'review' })
  await gov.vote(id, { voter: 'ada', choice: 'yes' })
  expect(await gov.vote(id, { voter: 'bob', choice: 'yes' })).toMatchObject({
    status: 'open',
    reason: 'Contract "review": needs eve',
  })
  const { contracts } = await approve(id, ['eve'])
  expect(contracts[0].steps).toBeGreaterThan(0)
  const record = await gov.export(id)
  expect(await verifyProposal(record)).toMatchObject({ status: 'passed', contracts })
  expect(await codeOf(verifyProposal({ ...record, ballots: record.ballots.slice(0, 2) }))).toBe(
    'proposal-inconsistent',
  )
  expect(await codeOf(verifyProposal({ ...record, terms: { ...record.terms, contracts: [] } }))).toBe(
    'ballot-forged',
  )
})

test('rejects a proposal whose contract runs out of steps, reproducibly', async () => {
  const { node, gov, approve } = await startGovernance({})
  await node.apps.call('contract set', { name: 'endless', source: 'function check() { for (;;) {} }' })
  const { id, status } = await approve((await gov.propose({ title: 'Anything' })).id, ['admin'])
  expect(status).toBe('rejected')
  expect(await node.apps.call('proposal recount', { id })).toMatchObject([{ isVerified: true }])
})

test('refuses invalid proposals, voters and contracts', async () => {
  const { node, gov } = await startGovernance({})
  const deep = JSON.parse('['.repeat(50) + ']'.repeat(50))
  const data = [deep, 1n, 'x'.repeat(70_000), JSON.parse('{"__proto__":1}')].map((value) => ({ data: value }))
  for (const given of [
    { title: ' ' },
    { id: '' },
    { rule: 'all' },
    { electorate: [] },
    { quorumPercent: 101 },
    { typo: 1 },
    ...data,
  ])
    expect(await codeOf(gov.propose({ title: 'x', ...given }))).toBe('proposal-invalid')
  for (const [name, input, code] of [
    ['voter add', { name: 'admin' }, 'voter-exists'],
    ['voter add', { name: 'a', key: 'AAAA' }, 'voter-invalid'],
    ['voter add', { name: 'a', policy: 'function (' }, 'voter-invalid'],
    ['voter remove', { name: 'admin' }, 'voter-conflict'],
    ['contract set', { name: 'a', source: 'function other() {}' }, 'contract-invalid'],
    ['proposal create', { title: 'x', kind: 'command', payload: { name: 'missing' } }, 'command-unknown'],
  ])
    expect(await codeOf(node.apps.call(name, input))).toBe(code)
  expect(await gov.list()).toEqual([])
})
