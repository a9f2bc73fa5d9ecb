// Voters and copies spread over zones and hosts.
import { expect, test } from 'vitest'
import { withHostLabel } from '../../../../node/cluster/membership/host-label.ts'
import { domainFindings } from '../../../../node/service/doctor/domain-checks.ts'
import { nextVoterChange } from '../../../../runtime/cluster/placement/next-voter-change.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { Bank } from './bank.ts'

const findingsOf = ({ cluster }) =>
  domainFindings([...cluster.facts.members()], cluster.councilClient.council.voters).map((one) => one.message)

test.each(['zone', 'host'])('a cluster that grew from one %s survives its loss', async (kind) => {
  await using bank = new Bank()
  const labelsOf = (name) => ({ labels: [`${kind}=${name[0]}`] })
  const [first] = await bank.open(['a1', 'a2', 'a3', 'b1', 'c1'], labelsOf)
  expect(findingsOf(first)).toEqual([`losing the ${kind} a would stop the cluster: it has 3 of the 5 voters`])
  await bank.open(['b2'], labelsOf)
  expect(findingsOf(first)).toEqual([])
  bank.cutOff(['a1', 'a2', 'a3'])
  for (const name of ['a1', 'a2', 'a3']) bank.kill(name)
  await bank.advance(6_000)
  expect(await bank.deposit('c1')).toBe(1)
  expect(await bank.wrongAccounts('c1')).toEqual([])
})

test('in any start order, the voters settle on the most even spread over zones', () => {
  const random = seededRandom(1)
  for (let run = 0; run < 300; run++) {
    const members = []
    let voters = [1]
    for (let number = 1; number <= 9; number++) {
      const zone = random.integer(4)
      const labels = [`zone=${zone}`, `host=${zone}-${random.integer(2)}`]
      members.push({ number, zone, labels, kind: 'trusted', status: 'up' })
      for (let steps = 0, change; (change = nextVoterChange(members, voters, 1)); steps++) {
        expect(steps).toBeLessThan(6)
        voters = 'add' in change ? [...voters, change.add] : voters.filter((one) => one !== change.remove)
      }
      const votesIn = (its) => voters.filter((one) => members[one - 1].zone === its).length
      const most = Math.max(...members.map((one) => votesIn(one.zone)))
      expect(members.filter((one) => !voters.includes(one.number) && votesIn(one.zone) < most - 1)).toEqual(
        [],
      )
    }
  }
})

test('any machine name gives a valid and distinct label, unless the user has set one', () => {
  expect(withHostLabel(['gpu'], 'web-1.example')).toEqual(['gpu', 'host=web-1.example'])
  expect(withHostLabel(['host=rack'], 'web-1')).toEqual(['host=rack'])
  const labels = ['ä b', 'ö b', 'x'.repeat(80), 'x'.repeat(81)].flatMap((name) => withHostLabel([], name))
  expect(new Set(labels.filter((label) => /^host=[\w~-]{1,59}$/.test(label))).size).toBe(4)
})
