// One table of files against every app that reads text: all must get the same values.
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parseEntity } from '../../../actors/academy/world/entity-schema.ts'
import { readSeries } from '../../../actors/healing/csv/series-file.ts'
import { readLines } from '../../../actors/ledger/verify/lines.ts'
import { decodeText, detectEncoding, encodeLike } from '../../../actors/shared/text/encoding.ts'
import { folderWith, open } from '../graph/support.ts'
import { project } from '../pipelines/fixtures.ts'

/** Encodes with a single-byte code page, by inverting its decoder. */
function encode(text: string, encoding: string): Buffer {
  const characters = new TextDecoder(encoding).decode(Uint8Array.from({ length: 256 }, (_, byte) => byte))
  return Buffer.from(Array.from(text, (character) => characters.indexOf(character)))
}

const russian = ['Лев', 'Анна Каренина', 'Москва']
const encodings: [name: string, titles: string[], encode: (text: string) => Buffer][] = [
  ['UTF-8', ['東京', 'Лев', 'Zoë'], (text) => Buffer.from(text)],
  ['UTF-8 with a mark', russian, (text) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE', russian, (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', russian, (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['UTF-16 without a mark', russian, (text) => Buffer.from(text, 'utf16le')],
  ['Windows-1251', russian, (text) => encode(text, 'windows-1251')],
  ['Windows-1251 with short words', ['Лев', 'Ян', 'Ия'], (text) => encode(text, 'windows-1251')],
  ['Windows-1252', ['Zoë', 'Müller', 'café'], (text) => encode(text, 'windows-1252')],
  [
    'Windows-1252 that is valid UTF-8',
    ['NESCAFÉ® Gold', 'Tea', 'Gruß“'],
    (text) => encode(text, 'windows-1252'),
  ],
  [
    'Windows-1252 that is partly valid UTF-8',
    ['„Spaß“', 'Gruß“', 'Tee'],
    (text) => encode(text, 'windows-1252'),
  ],
  ['Windows-1252 without ASCII letters', ['ÅÄÖ', 'ÉÈÀ', 'àéè'], (text) => encode(text, 'windows-1252')],
]

const header = ['id', 'title', 'timestamp', 'value']
const rowsOf = (titles: string[]) =>
  titles.map((title, index) => [`n${index}`, title, `2025-03-1${index}T10:00:00Z`, String(index + 7)])
const csv = (rows: string[][], delimiter = ',', end = '\n') =>
  rows.map((row) => row.join(delimiter) + end).join('')
const rows = rowsOf(russian)
const table = [header, ...rows]
const layouts: [name: string, text: string][] = [
  ['semicolons and CRLF', csv(table, ';', '\r\n')],
  ['tabs and CR', csv(table, '\t', '\r')],
  ['bars', csv(table, '|')],
  ['padding', csv(table, ', ')],
  ['quotes', csv(table.map((row) => row.map((cell) => `"${cell}"`)))],
  ['an announced separator', `sep=;\n${csv(table, ';')}`],
  ['title rows', `Monthly report,,,\n,,,\n${csv(table)}`],
  ['a comment', `# exported today, by Ada\n${csv(table)}`],
  ['empty rows', csv([header, [], rows[0], ['', '', '', ''], ...rows.slice(1), []])],
  ['a repeated header', csv([header, rows[0], header, ...rows.slice(1)])],
  ['a row of units', csv([header, ['', '', '', '(ms)'], ...rows])],
  ['a code fence', `\`\`\`csv\n${csv(table)}\`\`\`\n`],
]

describe.each([
  ...encodings.map(
    ([name, titles, bytes]) => [name, titles, bytes(csv([header, ...rowsOf(titles)]))] as const,
  ),
  ...layouts.map(([name, text]) => [name, russian, Buffer.from(text)] as const),
])('a table with %s', (_, titles, bytes) => {
  const expected = rowsOf(titles).map(([id, title, timestamp, value]) => ({
    id,
    title,
    atMs: Date.parse(timestamp),
    value: Number(value),
  }))

  test('is read by pipelines', async () => {
    const read = await project({ 'a.csv': bytes }).read({ path: 'a.csv' })
    expect(read.rejected).toEqual([])
    expect(read.rows).toMatchObject(expected.map(({ id, title, value }) => ({ id, title, value })))
  })

  test('is imported into a graph', async () => {
    const device = await open()
    const report = await device.import(join(folderWith({ 'a.csv': bytes }), 'a.csv'))
    expect(report).toMatchObject({ added: expected.length, problems: [] })
    for (const { id, title, value } of expected)
      expect(device.graph.get(id)).toMatchObject({ title, properties: { value } })
  })

  test('is read as a time series', () => {
    expect(readSeries(bytes)).toMatchObject(expected.map(({ atMs, value }) => ({ atMs, value })))
  })
})

test.each(encodings)('the academy reads an entity file in %s', (_, [name], bytes) => {
  const file = bytes(JSON.stringify({ name: 'Garden', description: name }))
  expect(parseEntity('location', file, 'a.json')).toMatchObject({ description: name })
})

test.each(encodings.filter(([name]) => name.startsWith('UTF')))(
  'the ledger reads lines in %s',
  async (_, titles, bytes) => {
    expect(await Array.fromAsync(readLines(ReadableStream.from([bytes(titles.join('\n'))])))).toEqual(titles)
  },
)

test.each([
  ['koi8-r', 'Анна Каренина, Москва, Петербург'],
  ['ibm866', 'Анна Каренина, Москва, Петербург'],
  ['windows-1253', 'Αθήνα, Θεσσαλονίκη, Πάτρα, Ηράκλειο'],
  ['windows-1255', 'ירושלים, חיפה, אשדוד, נתניה, רחובות'],
])('refuses %s instead of guessing', (encoding, text) => {
  expect(() => decodeText(encode(text, encoding))).toThrow(/encoding is unknown/)
})

test('refuses a double-byte code page, and UTF-8 mixed with another encoding', () => {
  const shiftJis = Buffer.from('938c8b9e93732c91e58de3957b', 'hex')
  expect(() => decodeText(shiftJis)).toThrow(/UTF-8/)
  expect(() => decodeText(Buffer.concat([Buffer.from('Zoë,'), encode('café', 'latin1')]))).toThrow(/partly/)
})

test('reads Western words between any quotation marks, and says that the code page is a guess', () => {
  const words = 'Spaß süß Größe CAFÉ JOSÉ MENÜ PERÚ MALMÖ É café voilà ÅÄÖ æøå äöüß áéíóú àéèù'.split(' ')
  for (const word of words) {
    for (const form of ['„_“', '“_”', '«_»', '«\u00A0_\u00A0»', '„_“…', '“_…”', '‘_’']) {
      const text = `id;w\n1;${form.replace('_', word)}\n`
      const notes: string[] = []
      expect(decodeText(encode(text, 'windows-1252'), (note) => notes.push(note))).toBe(text)
      expect(notes).toEqual([expect.stringContaining('windows-1252')])
    }
  }
})

test('keeps short texts in UTF-8 and Windows-1251', () => {
  const cyrillic = 'дед ешь пиво как Вика май район Йемен серйозно цех ООО'.split(' ')
  for (const word of cyrillic) expect(decodeText(encode(word, 'windows-1251'))).toBe(word)
  const others =
    'Və Gəncə IAȘI THƠ Nguyễn HAWAIʻI TNFα 10kΩ CAFÉ KOŠ XLх app内 kɔ NESCAFɮ,é CAFE\u0301'.split(' ')
  for (const word of [...cyrillic, ...others]) expect(decodeText(Buffer.from(word))).toBe(word)
})

test('judges a file alike wherever its pieces end', async () => {
  const cases: [Buffer, string][] = [
    [encode('CAFÉ® x', 'windows-1252'), 'windows-1252'],
    [encode(`Spaß“${' '.repeat(70_000)}„Spaß“`, 'windows-1252'), 'windows-1252'],
    [Buffer.from(`CAFɮ${' '.repeat(70_000)}é`), 'utf-8'],
  ]
  for (const [bytes, encoding] of cases) {
    for (let length = 65_530; length <= 65_536; length++) {
      const folder = folderWith({ 'a.txt': Buffer.concat([Buffer.alloc(length, ' '), bytes]) })
      expect(await detectEncoding(join(folder, 'a.txt'))).toBe(encoding)
    }
  }
})

test('keeps the code page of an edited file that is also valid UTF-8', () => {
  expect(encodeLike(encode('CAFÉ®', 'windows-1252'), 'CAFÉ® 2')).toEqual(encode('CAFÉ® 2', 'windows-1252'))
})
