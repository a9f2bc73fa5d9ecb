// `import --key`: CSV and flat JSON, as people save them, give the same entities.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { flatLines } from '../../../node/commands/built-in/entities/flat-import/flat-lines.ts'
import { compiled } from '../../../runtime/definitions/definition.ts'
import { fromExactJson } from '../../../transports/codec/exact-json.ts'

const customer = defineEntity('customer', {
  state: () => ({
    fullName: '',
    credit: 0,
    isActive: false,
    points: 0n,
    since: null as Date | null,
    tags: new Set<string>(),
    address: { zip: '', city: 'none' },
    note: null,
  }),
  columns: { since: 'date' },
  on: {},
})

async function read(text: string | Buffer) {
  const bytes = Buffer.from(text)
  const source = await flatLines({ bytes: bytes.length, whole: async () => bytes }, compiled(customer), 'id')
  return (await Array.fromAsync(source.lines())).map((line) => {
    const { key, state } = JSON.parse(line.text)
    return [key, fromExactJson(state, String)]
  })
}

const clean = `id,fullName,credit,isActive,points,since,tags,address.zip
007,"Müller, A",1234.5,true,9007199254740993,2026-01-31,"[""a""]",01067
b,Bo,-2,false,5,2026-02-01,,
`
const records = [
  {
    id: '007',
    fullName: 'Müller, A',
    credit: 1234.5,
    isActive: true,
    points: '9007199254740993',
    since: '2026-01-31',
    tags: ['a'],
    address: { zip: '01067' },
  },
  {
    id: 'b',
    fullName: 'Bo',
    credit: -2,
    isActive: false,
    points: 5,
    since: '2026-02-01',
    address: { zip: '' },
  },
]
const expected = [
  [
    '007',
    {
      fullName: 'Müller, A',
      credit: 1234.5,
      isActive: true,
      points: 2n ** 53n + 1n,
      since: new Date('2026-01-31'),
      tags: new Set(['a']),
      address: { zip: '01067', city: 'none' },
    },
  ],
  [
    'b',
    {
      fullName: 'Bo',
      credit: -2,
      isActive: false,
      points: 5n,
      since: new Date('2026-02-01'),
      address: { zip: '', city: 'none' },
    },
  ],
]

test.each([
  clean,
  Buffer.from(`\uFEFF${clean.replaceAll('\n', '\r\n')}`, 'utf16le'),
  `Customers, "all\n\n${clean}\n`,
  `sep=;\nID;Full name;Credit;is_active;Points;Since;Tags;Address.zip;
007;Müller, A;1.234,5;WAHR;9007199254740993;31.01.2026;["a"];01067;
b;Bo;-2;no;5;01.02.2026;;;`,
  clean.replace('2026-01-31', '1/31/2026').replace('2026-02-01', '2/1/2026'),
  JSON.stringify(records, undefined, 2),
  records.map((record) => JSON.stringify(record)).join('\r\n'),
])('reads the same entities from form %#', async (text) => {
  expect(await read(text)).toEqual(expected)
})

test.each([
  ['id,since\na,01/02/2026\n', /line 2.*two ways/],
  ['id;credit\na;1.234\n', /line 2.*two ways/],
  ['id,credit\na,"1,234"\n', /line 2.*two ways/],
  ['id,points\na,25.000\n', /line 2.*two ways/],
  ['id,credit\na,1.5\nb,"2,5"\n', /line 3.*no number/],
  ['id,credit\na,5%\n', /no number/],
  ['id,credit\na,9007199254740993\n', /more digits/],
  ['id,credit\na,1,5\n', /line 2.*without a column/],
  ['id,credit\na,1\nb,2\nTotal,3\n', /line 4.*total/],
  ['id,credit\na,1\n```\n', /line 3.*note/],
  ['id,fullName,credit\na,A,1\nSubtotal,,1\nb,B,2\n', /line 3.*total/],
  ['id,fullName,credit\na,"Ann,1\nb,Bob,2\nc,"Cy",3\n', /line 2.*not closed/],
  ['id,since\na,26-02-13\n', /four digits/],
  ['id,since\na,13/02/55 10:00 +0100\n', /four digits/],
  ['id,since\na,46023\n', /no date/],
  ['id,note\na,17\n', /"columns"/],
  ['id,tags\na,x y\n', /no list/],
  ['id,colour\na,red\n', /no field.*"colour"/],
  ['id,credit\n,1\n', /line 2.*empty/],
  ['key,credit\na,1\n', /no header/],
  [Buffer.from('id,fullName\na,Müller\n', 'latin1'), /UTF-8/],
])('refuses %j', async (text, problem) => {
  await expect(read(text)).rejects.toThrow(problem)
})

test('keeps an early year, a quote inside a value, and a name that begins like a total', async () => {
  expect(await read('id,fullName,since\nTotal Energies,,\na,5" pipe,0001-01-01\n')).toEqual([
    ['Total Energies', { fullName: '' }],
    ['a', { fullName: '5" pipe', since: new Date('0001-01-01') }],
  ])
})
