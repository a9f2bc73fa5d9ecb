// Converts a column by exchanging its table with a copy, because a mutation is not atomic and cannot join.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { insertExactly } from './insert.ts'
import { identifier, literal } from './session.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { Conversion } from '../inferred-columns.ts'
import type { Session } from './session.ts'

export async function convertColumn(
  session: Session,
  target: string,
  { name, type, mark }: { name: string; type: string; mark: string },
  values: Conversion['replacements'],
  workspace: Workspace,
): Promise<void> {
  const column = identifier(name)
  const refused = (reason: string, hint: string): Fault =>
    new Fault('value-invalid', `Cannot change ${column} of ${target} to ${type}: ${reason}`, { hint })
  const engine = /ENGINE = (\w+)/.exec(await session.value(`SHOW CREATE TABLE ${target}`))?.[1]
  if (engine !== 'MergeTree' && engine !== 'ReplacingMergeTree')
    throw refused(`the table's engine is ${engine}`, 'Change the type of the column yourself.')
  const final = engine === 'MergeTree' ? '' : 'FINAL'
  const described = await Array.fromAsync(session.select(`DESCRIBE TABLE ${target}`))
  const others = described
    .filter(([each, , defaultKind]) => each !== name && ['', 'DEFAULT'].includes(defaultKind ?? ''))
    .map(([each]) => identifier(each ?? ''))
  const storedType = described.find(([each]) => each === name)?.[1]?.replace(/^Nullable\((.*)\)$/, '$1')
  // In version 18, toString can damage a long decimal.
  const texts = described.map(([each, declared]) => {
    const value = identifier(each ?? '')
    return `ifNull(toString(${/^(Nullable\()?Decimal/.test(declared ?? '') ? `toFloat64(${value})` : value}), 'null')`
  })
  const countOf = (table: string): Promise<string> =>
    session.value(`SELECT count(${column}) FROM ${table} ${final}`)
  const checksumOf = (table: string): Promise<string> =>
    session.value(`SELECT sum(cityHash64(${texts.join(', ')})) FROM ${table} ${final}`)

  const copy = `_troupe_${randomUUID().replaceAll('-', '')}`
  const [replacements, former] = [`${copy}_texts`, `${copy}_old`]
  const checksum = await checksumOf(target)
  const isModern = await session.isModern()
  await using cleanUp = new AsyncDisposableStack()
  const drop = async (table: string): Promise<void> =>
    void (await session.client.command({ query: `DROP TABLE IF EXISTS ${table}` }))
  cleanUp.defer(() => drop(replacements))
  try {
    await session.run(
      `CREATE TABLE ${replacements} (printed ${storedType}, converted Nullable(${type})) ENGINE = MergeTree ORDER BY tuple()`,
    )
    await insertExactly(session, replacements, values, workspace)
    await session.run(`CREATE TABLE ${copy} AS ${target}`)
    await session.run(`ALTER TABLE ${copy} MODIFY COLUMN ${column} Nullable(${type})`)
    await session.run(`ALTER TABLE ${copy} COMMENT COLUMN ${column} ${literal(mark)}`)
    const value = `if(isNull(${column}), NULL, _troupe_converted)`
    await session.run(`INSERT INTO ${copy} (${[...others, column].join(', ')}) SELECT ${[...others, value].join(', ')}
      FROM (SELECT *, assumeNotNull(${column}) AS _troupe_printed FROM ${target} ${final}) AS stored
      ANY LEFT JOIN (SELECT printed AS _troupe_printed, converted AS _troupe_converted FROM ${replacements}) AS texts USING _troupe_printed`)
    // A value that is newer than the replacements has become null in the copy.
    if ((await checksumOf(target)) !== checksum || (await countOf(copy)) !== (await countOf(target)))
      throw refused('another program is writing the table', 'Pause that program, and run the pipeline again.')
  } catch (error) {
    await drop(copy)
    throw error
  }
  await session.run(
    isModern
      ? `EXCHANGE TABLES ${target} AND ${copy}`
      : `RENAME TABLE ${target} TO ${former}, ${copy} TO ${target}`,
  )
  const replaced = isModern ? copy : former
  if ((await checksumOf(replaced)) !== checksum)
    throw refused(
      'another program wrote rows while the table was exchanged with its converted copy',
      `Those rows are in ${replaced}. Insert them into the table, and run the pipeline again.`,
    )
  await drop(replaced)
}
