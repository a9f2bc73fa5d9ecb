// Redacts whole columns, and personal data inside the others.
import { Fault } from 'troupe'
import { familyOf, isInteger, quoteName, requireColumn, scan } from '../data/columns.ts'
import { parseDataJson, stringifyMarked } from '../data/json.ts'
import { loadNameModel, nameCoverage } from '../../shared/pii/name-model.ts'
import { hashPii, redactPii, redactPiiValue } from '../../shared/pii/redact.ts'
import { holdsPersonalNumbers } from './personal-numbers.ts'
import type { Column, Table, TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { RedactSpec } from '../definition/pipeline.ts'
import type { RedactOptions } from '../../shared/pii/redact.ts'

export async function runRedact(
  workspace: Workspace,
  spec: RedactSpec,
  table: Table,
  key: string | undefined,
): Promise<Table> {
  const actions = new Map(Object.entries(spec.columns ?? {}))
  for (const name of [...actions.keys(), ...(spec.scan ?? [])]) requireColumn(table.columns, name)
  const kept = table.columns.filter(({ name }) => actions.get(name) !== 'drop')
  if (kept.length === 0)
    throw new Fault('option-invalid', 'Every column is dropped', { hint: 'Keep at least one.' })
  const mayHavePii = async (column: Column): Promise<boolean> =>
    isInteger(column.type)
      ? await holdsPersonalNumbers(workspace, table, column, spec.types)
      : column.type === 'VARCHAR' || familyOf(column.type) === 'json'
  const changed: Column[] = []
  for (const column of kept)
    if (actions.has(column.name) || (spec.scan?.includes(column.name) ?? (await mayHavePii(column))))
      changed.push(column)
  const counts = new Map<string, number>()

  const modelName = process.env['TROUPE_PII_MODEL']
  const findsNames = spec.types?.includes('name') ?? true
  let hasFreeText = false

  /** The strings and keys in the scanned columns of some rows. */
  function scannedTexts(chunk: readonly TextRow[]): string[] {
    const texts: string[] = []
    for (const [index, { name, type }] of changed.entries()) {
      for (const text of actions.has(name) ? [] : chunk.flatMap((row) => row[index] ?? [])) {
        if (familyOf(type) !== 'json') texts.push(text)
        else
          for (const [quoted] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"/g))
            texts.push(JSON.parse(quoted) as string)
      }
    }
    return texts
  }

  function redactorOf(
    { name, type }: Column,
    modelNames: RedactOptions['modelNames'],
  ): (text: string) => string {
    if (actions.get(name) === 'hash') return (text) => hashPii(text, key)
    if (actions.get(name) === 'mask') return () => '[REDACTED]'
    const options: RedactOptions = {
      action: spec.action,
      types: spec.types,
      key,
      label: name,
      modelNames,
      onMatch(match) {
        const finding = `${match.type} in ${quoteName(name)}`
        counts.set(finding, (counts.get(finding) ?? 0) + 1)
      },
    }
    if (familyOf(type) !== 'json') return (text) => redactPii(text, options)
    return (text) => stringifyMarked(redactPiiValue(parseDataJson(text), options), '')
  }

  let from = `${scan(table)} AS original`
  if (changed.length > 0) {
    const spool = workspace.spool()
    for await (const chunk of workspace.textRows({ ...table, columns: changed })) {
      const texts: string[] =
        findsNames && (modelName !== undefined || !hasFreeText) ? scannedTexts(chunk) : []
      hasFreeText ||= texts.some((text) => /\p{L} \p{L}/u.test(text))
      const model = modelName === undefined || texts.length === 0 ? undefined : await loadNameModel(modelName)
      const modelNames = await model?.find(texts, workspace.signal)
      const redactors = changed.map((column) => redactorOf(column, modelNames))
      for (const row of chunk)
        spool.add(row.map((text, index) => (text === null ? null : (redactors[index]?.(text) ?? null))))
    }
    from += ` POSITIONAL JOIN ${spool.relation(changed.length)} AS redacted`
  }
  if (hasFreeText) workspace.warn(nameCoverage(modelName))
  if (counts.size > 0)
    workspace.log(`Redacted ${[...counts].map(([finding, count]) => `${finding} (${count})`).join(', ')}`)
  const list = kept.map((column) => {
    if (!changed.includes(column)) return `original.${quoteName(column.name)}`
    const type = familyOf(column.type) === 'json' && !actions.has(column.name) ? 'JSON' : 'VARCHAR'
    return `redacted.c${changed.indexOf(column)}::${type} AS ${quoteName(column.name)}`
  })
  return workspace.table(`SELECT ${list.join(', ')} FROM ${from}`)
}
