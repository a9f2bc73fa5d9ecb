// Generates tables as people save them. Each has one trait, by which a difference between releases is explained.
import { pick } from '../values.ts'
import { below } from './support.ts'

type Random = () => number

const some = <T>(random: Random, make: () => T): T[] => Array.from({ length: 3 + below(random, 4) }, make)
const amounts = (random: Random) => some(random, () => 200 + below(random, 800))
const sumOf = (values: number[]) => values.reduce((sum, value) => sum + value)
const rowsOf = (column: string, cells: unknown[]) => [
  ['name', column],
  ...cells.map((cell, row) => [`n${row}`, cell]),
]

function withTotal(values: number[], totalOf: (sum: number) => number) {
  return [...rowsOf('amount', values), ['Total', totalOf(sumOf(values))]]
}

const traits: Record<string, (random: Random) => unknown[][]> = {
  'mixed cells': (random) =>
    rowsOf(
      'value',
      some(random, () =>
        pick(random, ['', '007', -3, 0.25, 'TRUE', 'é 😀', '"a, ""b"""', '2026-01-31', '5 %']),
      ),
    ),
  'padded decimals': (random) =>
    rowsOf(
      'size',
      amounts(random).map((value) => (value / 20).toFixed(2)),
    ),
  'padded decimals under a name like that of a version': (random) =>
    rowsOf(
      pick(random, ['cross_section', 'releaseFee']),
      [150, 1600, ...amounts(random)].map((value) => (value / 100).toFixed(2)),
    ),
  'typed decimals': (random) => rowsOf('price', ['2.5', '2.10', ...amounts(random)]),
  'long decimals': (random) =>
    rowsOf(
      'latitude',
      some(random, () => random() * 90),
    ),
  versions: (random) => rowsOf('version', ['1.20', ...some(random, () => `3.${1 + below(random, 12)}`)]),
  'an exact total': (random) => withTotal(amounts(random), (sum) => sum),
  'a total of more rows': (random) => withTotal(amounts(random), (sum) => 2 * sum),
  'rounded shares'(random) {
    const share = 1 + below(random, 80)
    return withTotal([share, 9, 90 - share], () => 100)
  },
  'a firm named Total': (random) => withTotal(amounts(random), () => 150),
  'a title': (random) => [['Sales'], [], ...rowsOf('amount', amounts(random))],
  'wide titles': (random) => [
    ['Report', 'Sales'],
    ['Date', '2026-01-31'],
    ...rowsOf('amount', amounts(random)),
  ],
}

export function generateTables(random: Random): [trait: string, text: string][] {
  return Object.entries(traits).map(([trait, make]) => {
    const [start, delimiter, end] = [
      ['', '\ufeff'],
      [',', ';', '\t'],
      ['\n', '\r\n'],
    ].map((choices) => pick(random, choices))
    return [
      trait,
      start +
        make(random)
          .map((cells) => cells.join(delimiter) + end)
          .join(''),
    ]
  })
}
