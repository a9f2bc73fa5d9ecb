// Earlier releases are the oracle: the same generated input must give a program the same results today.
import { beforeAll, describe, expect, test } from 'vitest'
import { hasHistory } from '../compatibility/programs/release-tree.ts'
import { explainedDifferences } from './explained-differences.ts'
import { observeOn } from './release-run.ts'
import type { Oracle } from './explained-differences.ts'
import type { Input, Observed } from './release-run.ts'

export function guardReleases(input: Input): void {
  describe.skipIf(!hasHistory)(`seed ${input.seed}`, () => {
    let runs: Record<
      Oracle | 'today' | "today with '0.5'" | "today with '0.6'" | "today with '0.7'",
      Observed
    >

    beforeAll(async () => {
      const [
        [of04],
        [of05, of05Pinned],
        [of06, of06Pinned],
        [of07, of07Pinned],
        [today, todayPinned],
        [todayWith06, todayWith07],
      ] = await Promise.all([
        observeOn('0.4.0', [''], input),
        observeOn('0.5.0', ['', '0.5'], input),
        observeOn('0.6.0', ['', '0.6'], input),
        observeOn('0.7.0', ['', '0.7'], input),
        observeOn('today', ['', '0.5'], input),
        observeOn('today', ['0.6', '0.7'], input),
      ])
      runs = {
        '0.4.0': of04,
        '0.5.0': of05,
        "0.5.0 with '0.5'": of05Pinned,
        '0.6.0': of06,
        "0.6.0 with '0.6'": of06Pinned,
        '0.7.0': of07,
        "0.7.0 with '0.7'": of07Pinned,
        today,
        "today with '0.7'": todayWith07,
        "today with '0.6'": todayWith06,
        "today with '0.5'": todayPinned,
      }
    })

    function unexplained(oracle: Oracle, found: Observed) {
      const lacksArea = (name: string) =>
        /^0\.[45]\./.test(oracle) && /^(busyApis|retries|nextRelease):/.test(name)
      const compared = Object.entries(found).filter(([name]) => !lacksArea(name))
      expect(compared.map(([name]) => name)).toEqual(Object.keys(runs[oracle]))
      return compared.flatMap(([name, text]) => {
        const { instead = oracle } =
          explainedDifferences.find(({ of, from }) => from.includes(oracle) && of.test(name)) ?? {}
        const expected = typeof instead === 'string' ? runs[instead][name] : instead.text
        return text === expected ? [] : { name, expected, found: text }
      })
    }

    test.each([
      ['today', '0.4.0'],
      ['today', '0.5.0'],
      ["today with '0.5'", "0.5.0 with '0.5'"],
      ['today', '0.6.0'],
      ["today with '0.6'", "0.6.0 with '0.6'"],
      ['today', '0.7.0'],
      ["today with '0.7'", "0.7.0 with '0.7'"],
    ] as const)('%s gives the results of %s', (candidate, oracle) => {
      expect(unexplained(oracle, runs[candidate])).toEqual([])
    })

    test('the guard finds the five breaks between 0.4.0 and 0.5.0', () => {
      const names = unexplained('0.4.0', runs['0.5.0']).map(({ name }) => name)
      const breaks = [
        'states: a view',
        'access: progress',
        'bursts: a batch',
        'faults: the engine-like text of an own',
        'graph: ',
      ]
      expect(breaks.filter((start) => !names.some((name) => name.startsWith(start)))).toEqual([])
    })

    test('the guard finds the seven breaks between 0.6.0 and 0.7.0', () => {
      const names = unexplained('0.6.0', runs['0.7.0']).map(({ name }) => name)
      const breaks = [
        'busyApis: the heap',
        'busyApis: requests',
        'busyApis: a quota',
        'retries: the order',
        'retries: the reply',
        'nextRelease: a dictionary',
        'nextRelease: the exit code',
      ]
      expect(breaks.filter((start) => !names.some((name) => name.startsWith(start)))).toEqual([])
    })

    test('the programs get results, and not the same fault from every release', () => {
      const byArea = Map.groupBy(Object.entries(runs.today), ([name]) => name.split(':')[0])
      for (const area of ['states', 'queries', 'pipelines', 'bursts']) {
        const all = byArea.get(area)!
        expect(all.filter(([, text]) => text.includes('"fault":')).length / all.length, area).toBeLessThan(
          0.4,
        )
      }
    })
  })
}
