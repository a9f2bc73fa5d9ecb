// Voters choose among repairs that all need consent.
import { governance } from 'troupe/governance'
import { expect, test } from 'vitest'
import { startHealing } from './support.ts'

async function openChoice(loop) {
  const ran = []
  const names = ['vent', 'cool']
  for (const name of names) loop.healing.addAction({ name, risk: 'high', run: () => ran.push(name) })
  const actions = names.map((action) => ({ action }))
  loop.healing.addSensor({ name: 'pressure', read: () => (ran.length > 0 ? 0 : 20), above: 10, actions })
  const { attempts } = await loop.incident(1, { status: 'voting', waitingFor: expect.any(String) })
  async function spend(votesByOption) {
    for (const [option, votes] of Object.entries(votesByOption))
      await governance(loop.node).vote(`${attempts[0].id}-${option}`, {
        voter: 'admin',
        choice: 'yes',
        votes,
      })
  }
  return { ran, spend }
}

const creditsOf = async ({ node }) => (await governance(node).voters())[0].credits

test('the repair with the most votes runs, but only after the ordinary vote', async () => {
  await using loop = await startHealing({ choiceMs: 60_000 })
  const { ran, spend } = await openChoice(loop)
  const credits = await creditsOf(loop)
  await spend({ 1: 2, 2: 3, none: 1 })
  const { timeline } = await loop.incident(1, { waitingFor: expect.stringContaining('is open') })
  expect(timeline.at(-1).text).toContain('vent: 2; cool: 3; None of these repairs: 1')
  expect([ran, await creditsOf(loop)]).toEqual([[], credits - 14])
  await loop.vote(1, 'yes')
  await loop.incident(1, { status: 'resolved' })
  expect(ran).toEqual(['cool'])
})

test('"none" rejects every candidate', async () => {
  await using loop = await startHealing({ choiceMs: 60_000 })
  const { ran, spend } = await openChoice(loop)
  await spend({ 1: 1, 2: 1, none: 2 })
  await loop.incident(1, { status: 'escalated', attempts: [{ outcome: 'rejected' }] })
  expect(ran).toEqual([])
})

test('if nobody chooses, the best-ranked repair gets the ordinary vote', async () => {
  await using loop = await startHealing({ choiceMs: 1_000 })
  const { ran } = await openChoice(loop)
  await loop.vote(1, 'yes')
  await loop.incident(1, { status: 'resolved' })
  expect(ran).toEqual(['vent'])
})

test('a dismissal withdraws the choice', async () => {
  await using loop = await startHealing({ choiceMs: 60_000 })
  await openChoice(loop)
  await loop.call('healing dismiss', { id: 1 })
  const proposals = await governance(loop.node).list()
  expect(proposals.map(({ status }) => status)).toEqual(['withdrawn', 'withdrawn', 'withdrawn'])
})
