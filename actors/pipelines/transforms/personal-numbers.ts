// Decides which integer columns are redacted. Redaction makes a column text, so order numbers and amounts must stay out.
import { detectPii } from '../../shared/pii/detect.ts'
import { quoteName, scan } from '../data/columns.ts'
import type { PiiType } from '../../shared/pii/detect.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** A header that ends like this is enough. */
const personalEnding =
  /(phone|mobile|card|(?<![a-z])(inn|tel|pan|ssn)|passport|паспорт|snils|инн|снилс|телефона?|карт[аы])[ _]?(number|num|no)?$/i
/** With one of these words anywhere, the values must agree. */
const personalWord =
  /^((tele|cell)?phone|mobile|tel|fax|card|pan|inn|ssn|snils|passport|инн|снилс|тел|моб|мобильный|сотовый|(телефон|паспорт)\p{L}{0,3}|карт[аы])$/u
const otherWord =
  /^(id|count|amount|price|total|sum|revenue|at|time|ms|bytes|сумма|цена|количество|выручка|время)$/u
const sampledValues = 200
/** Shorter numbers are no full phone, tax or card numbers. */
const leastValue = 100_000_000

/** Warns of a column whose values look personal, but whose header does not say so. */
export async function holdsPersonalNumbers(
  workspace: Workspace,
  table: Table,
  { name }: Column,
  types: readonly PiiType[] | undefined,
): Promise<boolean> {
  if (personalEnding.test(name)) return true
  const words = name.split(/\P{L}+|(?<=\p{Ll})(?=\p{Lu})/u).map((word) => word.toLowerCase())
  const isLabelled =
    words.some((word) => personalWord.test(word)) && !words.some((word) => otherWord.test(word))
  const column = quoteName(name)
  const sample = await workspace.table(
    `SELECT ${column} FROM ${scan(table)} WHERE ${column} > 0 LIMIT ${sampledValues}`,
  )
  const values = (await Array.fromAsync(workspace.textRows(sample))).flat(2).map(String)
  const label = isLabelled ? name : undefined
  const personal = values.filter(
    (value) => Number(value) >= leastValue && detectPii(value, { types, label }).length > 0,
  )
  const isMostlyPersonal = personal.length > 0 && personal.length >= values.length / 2
  if (isLabelled && isMostlyPersonal) return true
  if (isMostlyPersonal || (isLabelled && personal.length > 0))
    workspace.warn(
      `The numbers in ${column} look like personal data, and were not redacted; name the column in "columns" or "scan" if they are`,
    )
  return false
}
