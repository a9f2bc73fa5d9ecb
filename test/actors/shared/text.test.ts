// One table of files against every app that reads text: all must get the same values.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { describe, expect, test } from 'vitest'
import { parseEntity } from '../../../actors/academy/world/entity-schema.ts'
import { readSeries } from '../../../actors/healing/csv/series-file.ts'
import { readLines } from '../../../actors/ledger/verify/lines.ts'
import { redactStream } from '../../../actors/pipelines/local/filters.ts'
import { decodeText, detectEncoding, encodeLike } from '../../../actors/shared/text/encoding.ts'
import { folderWith, open } from '../graph/support.ts'
import { project } from '../pipelines/fixtures.ts'

/** Encodes with a single-byte code page, by inverting its decoder. */
function encode(text: string, encoding: string): Buffer {
  const characters = new TextDecoder(encoding).decode(
    Uint8Array.from({ length: 256 }, (_, byte) => byte),
    { stream: true },
  )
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
  ['units without brackets', csv([header, ['-', '-', 'UTC', 'ms'], ...rows])],
  ['a footer', `${csv(table)}\nSource: ACME, Inc.\n(3 rows)`],
  ['a footer from a spreadsheet', `${csv(table)},,,\nSource: ACME,,,\n`],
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

async function importCsv(text: string) {
  return (await open()).import(folderWith({ 'a.csv': text }))
}

test.each([
  ['n3,Tea,2025-03-14T10:00:00Z', 'cut off'],
  ['n3', 'cut off'],
  ['\nAll figures are provisional\n', 'footer'],
  ['Source: ACME,,,\n', 'footer'],
])('no app takes the last row %j for a record', async (end, cause) => {
  const text = csv(table) + end
  expect(await importCsv(text)).toMatchObject({
    added: 3,
    problems: [{ problem: expect.stringContaining(cause) }],
  })
  expect(() => readSeries(Buffer.from(text))).toThrow(cause)
  const reading = project({ 'a.csv': text }).read({ path: 'a.csv' })
  expect(await reading.then(({ rejected }) => rejected[0]?.['reason'], String)).toMatch(/fields|footer/)
})

test('names the total and the footer that it leaves out', async () => {
  const text = `${csv(table)}Total,,,24\n\nSource: ACME\n`
  const expected = ['"Total"', '"Source: ACME"'].map((part) => expect.stringContaining(part))
  const { added, notes: imported } = await importCsv(text)
  expect([added, imported.map(({ note }) => note)]).toEqual([3, expected])
  const notes: string[] = []
  expect(readSeries(Buffer.from(text), {}, (note) => notes.push(note))).toHaveLength(3)
  expect(notes).toEqual(expected)
})

test.each([
  'title,size\nTea,1\nGreen tea,',
  'title,size\nTea,1\nGreen tea\n',
  'title,size,age\nTea,1\nMilk,2',
  'title,size\nTea,ms\nMilk,2',
  'title,size\nTea,\nNote: buy milk,',
  'title,size\n\nNote: buy milk,\nTea,1',
  'title\nTea\n\nNote: buy milk',
])('keeps both records of %j', async (text) => {
  expect(await importCsv(text)).toMatchObject({ added: 2, problems: [] })
})

async function redact(chunks: Buffer[], encoding?: string): Promise<string> {
  const context: any = { stdin: Readable.from(chunks), stdout: new PassThrough() }
  await redactStream({ types: ['email'], encoding }, undefined, context)
  return String(context.stdout.read())
}

test.each([
  ['windows-1250', 'Łódź Świętokrzyska'],
  ['macintosh', 'Zürich café'],
])('every app asks for the encoding of %s, and then reads it', async (encoding, title) => {
  const text = `id,title\na,${title}\n`
  const bytes = encode(text, encoding)
  const { read } = project({ 'a.csv': bytes })
  const refusal = { hint: expect.stringContaining('--encoding') }
  await expect(read({ path: 'a.csv' })).rejects.toMatchObject(refusal)
  expect((await read({ path: 'a.csv', encoding })).rows).toEqual([{ id: 'a', title }])
  await expect(redact([bytes])).rejects.toMatchObject(refusal)
  expect(await redact([bytes], encoding)).toBe(text)

  const device = await open()
  const folder = folderWith({ 'a.csv': bytes, 'b.md': bytes, 'c.md': text })
  const problem = { problem: refusal.hint }
  // The table is kept as a file, although its rows cannot be read.
  expect(await device.import(folder)).toMatchObject({ added: 2, problems: [problem, problem] })
  expect(await device.import(folder, undefined, { encoding })).toMatchObject({ added: 2, problems: [] })
  expect(['a', 'b', 'c'].map((id) => device.graph.get(id))).toMatchObject([{ title }, { text }, { text }])
})

test('exports and corrects a note that was stored in a wrong code page', async () => {
  const device = await open()
  const bytes = encode('Łódź\n', 'windows-1250')
  const [folder, copy] = [folderWith({ 'a.md': bytes }), join(folderWith({}), 'copy')]
  await device.import(folder, undefined, { encoding: 'windows-1252' })
  await device.export(copy)
  expect(readFileSync(join(copy, 'a.md'))).toEqual(bytes)
  await device.import(folder, undefined, { encoding: 'windows-1250' })
  expect(device.graph.get('a')).toMatchObject({ text: 'Łódź\n' })
})

test('tells Western words from those of other code pages', () => {
  const western =
    '£5|£bn|20 m²|5 m³h|L’Oréal|Œuvre|cœur|Intel®Core|Škoda|L’HAŸ|dateÉchéance|¿Qué?|nº|it´s|Sales¹|µm|°C'
  for (const text of western.split('|')) expect(decodeText(encode(text, 'windows-1252'))).toBe(text)
  const others = {
    'windows-1250': 'Wrocław Łukasz Michał Dąbrowa Żory Dvořák Bucureşti Česká Petrović',
    'windows-1254': 'Eskişehir Muş',
    macintosh: 'café Köln Bär it’s Genève Málaga',
  }
  for (const [encoding, words] of Object.entries(others))
    for (const word of words.split(' '))
      expect(() => decodeText(encode(word, encoding)), word).toThrow(/unknown/)
})

test('notices a wrong guess after the first piece, and keeps characters that span pieces', async () => {
  const pieces = ['Kraków\n', 'Łódź\n'].map((text) => encode(text, 'windows-1250'))
  const folder = folderWith({ a: Buffer.concat([pieces[0], Buffer.alloc(70_000, ' '), pieces[1]]) })
  await expect(detectEncoding(join(folder, 'a'))).rejects.toThrow(/unknown/)
  await expect(redact(pieces)).rejects.toThrow(/unknown/)
  await expect(redact([Buffer.from('é\n'), pieces[0]])).rejects.toThrow(/utf-8/)
  expect(await redact(Array.from(Buffer.from('Łódź'), (byte) => Buffer.of(byte)))).toBe('Łódź')
  expect(await redact([encode('café', 'windows-1252')])).toBe('café')
})
