// Checks a workbook before it is parsed, because the parser reads errors and uncalculated formulas as empty cells.
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { Fault } from 'troupe'
import { attributeOf, formatApplier, tagsOf } from './xlsx-styles.ts'
import type * as Zip from 'fflate'
import type { Workspace } from '../data/workspace.ts'

/** Bytes of XML in a workbook that a pipeline reads, after decompression. */
const workbookBytesMax: number = 256 * 1024 * 1024

const errorCell = /(<(?:\w+:)?c [^<>]*\bt=)["']e["']/g
const uncalculatedFormula = /(?:<\/f>|<f [^<>]*\/>)\s*(?:<v\s*\/>|<v><\/v>)?\s*<\/c>/g

/** Returns the workbook with each error, such as `#DIV/0!`, as a text cell, and the names of its hidden sheets. Throws `file-too-large`. */
export async function prepareWorkbook(
  workspace: Workspace,
  file: string,
): Promise<{ bytes: Buffer; hidden: string[] }> {
  // The parser's own ZIP library is used, so that users need not install another package.
  const parserPath = createRequire(import.meta.url).resolve('read-excel-file/node')
  const zip = createRequire(parserPath)('fflate') as typeof Zip
  const bytes = await readFile(file)
  let size = 0
  const parts = zip.unzipSync(bytes, {
    filter({ name, originalSize }) {
      if (!/\.(xml|rels)$/.test(name)) return false
      size += originalSize
      if (size <= workbookBytesMax) return true
      throw new Fault(
        'file-too-large',
        `The workbook has more than ${workbookBytesMax} bytes when unpacked`,
        {
          hint: 'Export the sheet as CSV, which has no size limit.',
        },
      )
    },
  })
  matchPartNames(parts)
  const workbook = new TextDecoder().decode(parts['xl/workbook.xml'])
  const applyFormats = formatApplier(new TextDecoder().decode(parts['xl/styles.xml']), workbook)
  let uncalculated = 0
  for (const [name, part] of Object.entries(parts)) {
    if (!name.includes('worksheets/')) continue
    const xml = Buffer.from(part.buffer, part.byteOffset, part.length).toString('latin1')
    uncalculated += countUncalculated(xml)
    parts[name] = Buffer.from(applyFormats(xml).replaceAll(errorCell, '$1"str"'), 'latin1')
  }
  if (uncalculated > 0) {
    workspace.warn(
      `${uncalculated} formulas in the workbook have no stored result and are read as empty; open and save it in a spreadsheet program`,
    )
  }
  const hidden = tagsOf(workbook, 'sheet')
    .filter((tag) => (attributeOf(tag, 'state') ?? 'visible') !== 'visible')
    .flatMap((tag) => attributeOf(tag, 'name') ?? [])
  return { bytes: Buffer.from(zip.zipSync(parts, { level: 0 })), hidden }
}

/** A formula whose result is empty text has the type `str`. */
function countUncalculated(xml: string): number {
  return xml
    .matchAll(uncalculatedFormula)
    .filter(({ index }) => !xml.slice(xml.lastIndexOf('<c ', index), index).includes('t="str"'))
    .reduce((count) => count + 1, 0)
}

/** The names of a workbook's parts ignore case, but the parser looks for the spelling by which they are referred to. */
function matchPartNames(parts: Record<string, Uint8Array>): void {
  function spellAs(wanted: string): void {
    const [name, part] =
      Object.entries(parts).find(([each]) => each.toLowerCase() === wanted.toLowerCase()) ?? []
    if (name === undefined || part === undefined) return
    Reflect.deleteProperty(parts, name)
    parts[wanted] = part
  }
  const relations = 'xl/_rels/workbook.xml.rels'
  for (const name of [relations, 'xl/workbook.xml', 'xl/styles.xml', 'xl/sharedStrings.xml']) spellAs(name)
  for (const tag of tagsOf(new TextDecoder().decode(parts[relations]), 'Relationship')) {
    const target = attributeOf(tag, 'Target') ?? ''
    spellAs(target.startsWith('/') ? target.slice(1) : `xl/${target}`)
  }
}
