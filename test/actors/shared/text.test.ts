// One table of files against every app that reads text: all must get the same values.
import { isAscii, isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { describe, expect, test } from 'vitest'
import { parseEntity } from '../../../actors/academy/world/entity-schema.ts'
import { readSeries } from '../../../actors/healing/csv/series-file.ts'
import { readLines } from '../../../actors/ledger/verify/lines.ts'
import { redactStream } from '../../../actors/pipelines/local/filters.ts'
import { encodeLike, storedText } from '../../../actors/graph/files/stored-text/stored-text.ts'
import { decodeStream, decodeText } from '../../../actors/shared/text/encoding.ts'
import { seededRandom } from '../../differential/values.ts'
import { folderWith, open } from '../graph/support.ts'
import { api, project } from '../pipelines/fixtures.ts'

/** Encodes with a single-byte code page, by inverting its decoder. */
function encode(text: string, encoding: string): Buffer {
  const characters = new TextDecoder(encoding).decode(
    Uint8Array.from({ length: 256 }, (_, byte) => byte),
    { stream: true },
  )
  return Buffer.from(Array.from(text, (character) => characters.indexOf(character)))
}

const russian = ['Лев', 'Анна Каренина', 'Москва']
const encodings: [name: string, titles: string[], encode: (text: string) => Buffer, encoding?: string][] = [
  ['UTF-8', ['東京', 'Лев', 'Zoë'], (text) => Buffer.from(text)],
  ['UTF-8 with a mark', russian, (text) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE', russian, (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', russian, (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ['UTF-16 without a mark', russian, (text) => Buffer.from(text, 'utf16le'), 'utf-16le'],
  ['a mark and another declared encoding', russian, (text) => Buffer.from(`\ufeff${text}`), 'windows-1251'],
  ['Windows-1251', russian, (text) => encode(text, 'windows-1251'), 'windows-1251'],
  ['Windows-1251 with single letters', ['М', 'Ж', 'М'], (text) => encode(text, 'windows-1251'), 'cp1251'],
  ['Windows-1252', ['„Spaß“', 'NESCAFÉ®', '€ café'], (text) => encode(text, 'windows-1252'), 'windows-1252'],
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
    ([name, titles, bytes, encoding]) =>
      [name, titles, bytes(csv([header, ...rowsOf(titles)])), encoding] as const,
  ),
  ...layouts.map(([name, text]) => [name, russian, Buffer.from(text), undefined] as const),
])('a table with %s', (_, titles, bytes, encoding) => {
  const expected = rowsOf(titles).map(([id, title, timestamp, value]) => ({
    id,
    title,
    atMs: Date.parse(timestamp),
    value: Number(value),
  }))

  test('is read by pipelines', async () => {
    const read = await project({ 'a.csv': bytes }).read({ path: 'a.csv', encoding })
    expect(read.rejected).toEqual([])
    expect(read.rows).toMatchObject(expected.map(({ id, title, value }) => ({ id, title, value })))
  })

  test('is imported into a graph', async () => {
    const device = await open()
    const report = await device.import(join(folderWith({ 'a.csv': bytes }), 'a.csv'), undefined, { encoding })
    expect(report).toMatchObject({ added: expected.length, problems: [] })
    for (const { id, title, value } of expected)
      expect(device.graph.get(id)).toMatchObject({ title, properties: { value } })
  })

  test('is read as a time series', () => {
    expect(readSeries(bytes, { encoding })).toMatchObject(
      expected.map(({ atMs, value }) => ({ atMs, value })),
    )
  })
})

const unicode = encodings.filter((each) => each[3] === undefined)

test.each(unicode)('the academy reads an entity file in %s', (_, [name], bytes) => {
  const file = bytes(JSON.stringify({ name: 'Garden', description: name }))
  expect(parseEntity('location', file, 'a.json')).toMatchObject({ description: name })
})

test.each(unicode)('the ledger reads lines in %s', async (_, titles, bytes) => {
  expect(await Array.fromAsync(readLines(ReadableStream.from([bytes(titles.join('\n'))])))).toEqual(titles)
})

test('a stream gives the text or the refusal of its whole bytes, wherever its pieces end', async () => {
  const random = seededRandom(1)
  const pick = (list) => list[Math.floor(random() * list.length)]
  const outcomes = new Set()
  for (let round = 0; round < 2_000; round++) {
    const text = Array.from({ length: pick([0, 1, 3, 8]) }, () =>
      pick(['a', ';\n', 'М', 'Ж', 'ё', '№']),
    ).join('')
    const [bytes, actual] = pick([
      [Buffer.from(text), 'utf-8'],
      [Buffer.from(`\ufeff${text}`), 'marked'],
      [Buffer.from(`\ufeff${text}`, 'utf16le'), 'marked'],
      [encode(text, 'windows-1251'), 'windows-1251'],
    ])
    const declared = pick(['utf-8', 'windows-1251'])
    const pieces = []
    for (let start = 0; start < bytes.length; start += pieces.at(-1).length)
      pieces.push(bytes.subarray(start, start + pick([1, 2, 5])))
    const whole = await Promise.try(() => decodeText(bytes, declared)).catch(({ code }) => code)
    const streamed = Array.fromAsync(decodeStream(Readable.from(pieces), declared))
    expect(
      await streamed.then(
        (parts) => parts.join(''),
        ({ code }) => code,
      ),
    ).toBe(whole)
    // Bytes of a code page that are also valid UTF-8 cannot be told from it.
    if (actual === 'windows-1251' && isUtf8(bytes) && !isAscii(bytes)) continue
    expect(whole).toBe(isAscii(bytes) || [declared, 'marked'].includes(actual) ? text : 'file-invalid')
    outcomes.add(whole === text)
  }
  expect(outcomes.size).toBe(2)
})

test('names the cause of a refusal, and both remedies', () => {
  const hint = expect.stringMatching(/Save it as UTF-8.*set encoding/)
  const refusal = (message) => expect.objectContaining({ hint, message: expect.stringContaining(message) })
  expect(() => decodeText(Buffer.from('id', 'utf16le'))).toThrow(refusal('not UTF-8'))
  expect(() => decodeText(Buffer.from('Москва'), 'windows-1251')).toThrow(refusal('is UTF-8, but'))
  expect(() => decodeText(Buffer.from('id'), 'ansi')).toThrow('no encoding "ansi"')
})

test('an API is read as UTF-8 or in its declared encoding, whatever its charset', async () => {
  let body = Buffer.from('[{"city":"Köln"}]')
  const url = await api((_, response) => {
    response.writeHead(200, { 'content-type': 'application/json; charset=iso-8859-1' }).write(body)
    return ''
  })
  const read = async (encoding?) => (await project().read({ connector: 'http', url, encoding })).rows
  expect(await read()).toEqual([{ city: 'Köln' }])
  body = encode(body.toString(), 'windows-1252')
  await expect(read()).rejects.toThrow('not UTF-8')
  expect(await read('windows-1252')).toEqual([{ city: 'Köln' }])
})

test('stored notes keep Western words between any quotation marks', () => {
  const words = 'Spaß süß Größe CAFÉ JOSÉ MENÜ PERÚ MALMÖ É café voilà ÅÄÖ æøå äöüß áéíóú àéèù'.split(' ')
  for (const word of words) {
    for (const form of ['„_“', '“_”', '«_»', '«\u00A0_\u00A0»', '„_“…', '“_…”', '‘_’']) {
      const text = `id;w\n1;${form.replace('_', word)}\n`
      expect(storedText(encode(text, 'windows-1252'))).toBe(text)
    }
  }
})

test('stored notes keep short texts in UTF-8 and Windows-1251', () => {
  const cyrillic = 'дед ешь пиво как Вика май район Йемен серйозно цех ООО'.split(' ')
  for (const word of cyrillic) expect(storedText(encode(word, 'windows-1251'))).toBe(word)
  const others =
    'Və Gəncə IAȘI THƠ Nguyễn HAWAIʻI TNFα 10kΩ CAFÉ KOŠ XLх app内 kɔ NESCAFɮ,é CAFE\u0301'.split(' ')
  for (const word of [...cyrillic, ...others]) expect(storedText(Buffer.from(word))).toBe(word)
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
  expect(() => readSeries(bytes)).toThrow(expect.objectContaining(refusal))
  await expect(redact([bytes])).rejects.toMatchObject(refusal)
  expect(await redact([bytes], encoding)).toBe(text)

  const device = await open()
  const folder = folderWith({ 'a.csv': bytes, 'b.md': bytes, 'c.md': `\ufeff${text}` })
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
