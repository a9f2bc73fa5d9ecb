// Describes the captured tables of a schema in one query.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { enumOf } from '../connectors/postgres/enums.ts'
import { checksGeneratedColumns, publishGeneratedSql } from '../connectors/postgres/publication.ts'
import { quoteName } from '../data/columns.ts'
import type { Client } from 'pg'
import type { PostgresEnum } from '../data/columns.ts'

/** The names of the tables that Troupe keeps for itself start with this. */
export const ownPrefix = '_troupe_'

/** The table itself or one of its partitions. */
interface Storage {
  /** The transaction that attached the partition. */
  readonly attached: string | null
  readonly file: number
  /** Changes with any ALTER of a column, even to the same type. */
  readonly columns: string
}

export interface Shape {
  /** Changes when the table is replaced or its columns change. */
  readonly signature: string
  /** By object id. Positions of the first format have none. */
  readonly storage?: Readonly<Record<string, Storage>>
  /** See `labelsOf`. */
  readonly labels?: Readonly<Record<string, string>>
}

export interface SourceColumn {
  /** Stays the same when the column is renamed. */
  readonly number: number
  readonly name: string
  readonly typeId: number
  /** A domain is described by its base type. */
  readonly baseId: number
  readonly modifier: number
  readonly type: string
  readonly enum: PostgresEnum | null
  readonly isGenerated: boolean
  /** The type, or the name of its domain. */
  readonly declared: string
  /** The value in rows from before the column was added, until the table is rewritten. */
  readonly initial: string | null
}

export interface Partition {
  readonly id: number
  readonly name: string
  /** The number of each column, which can differ from its number in the whole table. */
  readonly numbers: Readonly<Record<string, number>>
}

export interface TableIdentity {
  readonly id: number
  readonly name: string
  /** At any depth. */
  readonly partitions: readonly Partition[]
}

export interface SourceTable extends TableIdentity {
  readonly quoted: string
  /** For a FROM clause: with the table's partitions, but without the tables that inherit from it. */
  readonly from: string
  readonly columns: readonly SourceColumn[]
  /** The columns that are excluded or not published, which `columns` lacks. */
  readonly hidden: readonly SourceColumn[]
  readonly key: readonly string[]
  /** Publishing any other table would miss rows, or make the application's own updates fail. */
  readonly isStreamed: boolean
  readonly isPublished: boolean
  /** Its replica identity has a virtual generated column, which no publication can send. */
  readonly hasVirtualIdentity: boolean
  /** The log has the values of its stored generated columns. */
  readonly sendsGenerated: boolean
  /** A warning with the remedy, if a publication that Troupe may not change makes its updates fail. */
  readonly blockedWrites: string | undefined
  /** Why it cannot be captured at all. */
  readonly problem: Fault | undefined
  readonly shape: Required<Shape>
  /** Changes when the table is replaced, or gets another key or publication. */
  readonly origin: string
  /** The highest number that a column has had. */
  readonly width: number
  /** The letter of its replica identity. */
  readonly identity: string
  readonly isLogged: boolean
  /** A table that inherits from it. */
  readonly heir: string | null
  /** The partitioned tables from which it may have been detached. See `mayBeDetachedFrom`. */
  readonly possibleParents: readonly Pick<TableIdentity, 'id' | 'name'>[]
  /** It has changed its name, schema or owner, which the catalog does not tell apart. */
  readonly mayBeRenamed: boolean
  /** The transactions since it was created, and since it last may have been renamed. */
  readonly ages: { readonly created: number; readonly named: number }
}

interface Found extends Pick<
  SourceTable,
  'id' | 'name' | 'columns' | 'key' | 'width' | 'identity' | 'heir' | 'mayBeRenamed' | 'ages'
> {
  readonly isPartitioned: boolean
  readonly isReadable: boolean
  /** The letters of `attgenerated` in its replica identity, if the server requires such columns to be published. */
  readonly generatedIdentity: readonly string[]
  /** Null if the publication does not exist yet, or the server has no such option. */
  readonly publishesGenerated: boolean | null
  readonly looksDetached: boolean | null
  readonly membership: number | null
  readonly parts: readonly (Storage & Partition & { isLogged: boolean; hasKey: boolean; isFull: boolean })[]
  readonly labels: Record<string, string> | null
}

export interface Selection {
  readonly schema: string
  /** Default: all but partitions and Troupe's own. */
  readonly table?: string
  readonly publication: string
  /** The publication is an administrator's. */
  readonly isGiven: boolean
  /** Without it, a table must be published with all of its columns. */
  readonly excludesColumn?: (table: TableIdentity, column: SourceColumn) => boolean
}

/**
 * SQL for what the text of a table's values depends on, as a JSON object by object id: the labels of its enums and the
 * attributes of its composite types, at any depth.
 */
function labelsOf(table: string): string {
  return `(WITH RECURSIVE used (id) AS (
      SELECT atttypid FROM pg_attribute WHERE attrelid = ${table} AND attnum > 0 AND atttypid >= 16384
      UNION SELECT inner_id FROM used JOIN pg_type t ON t.oid = id, LATERAL (
        SELECT t.typelem UNION ALL SELECT t.typbasetype UNION ALL SELECT rngsubtype FROM pg_range WHERE rngtypid = t.oid
        UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0) AS inner_types (inner_id))
    SELECT json_object_agg(id, label) FROM (
      SELECT e.oid, enumlabel::text FROM used JOIN pg_enum e ON enumtypid = id
      UNION ALL SELECT id, string_agg(attnum::text, ',' ORDER BY attnum) FROM used JOIN pg_type t ON t.oid = id
        JOIN pg_attribute ON attrelid = t.typrelid AND attnum > 0 AND NOT attisdropped GROUP BY id) AS found (id, label))`
}

const attributes = 'pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped'
/** A table's row type is renamed with the table, while the row of its dependency stays as it was created. */
const select = `SELECT c.oid AS id, relname AS name, relkind = 'p' AS "isPartitioned",
    (SELECT r.oid FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = c.oid AND pubname = $2) AS membership,
    relnatts AS width, relreplident AS identity, has_table_privilege(c.oid, 'SELECT') IS NOT FALSE AS "isReadable",
    (SELECT min(inhrelid::regclass::text) FROM pg_inherits WHERE inhparent = c.oid AND relkind = 'r') AS heir,
    (SELECT bool_and(NOT own.xmin = fixed.xmin)
        OR (count(DISTINCT own.xmin::text || ' ' || own.cmin::text) = 1 AND bool_and(NOT own.cmin = fixed.cmin))
      FROM (SELECT xmin, cmin FROM ${attributes}) own, pg_attribute fixed
      WHERE fixed.attrelid = c.oid AND fixed.attnum = -1) AS "looksDetached",
    (SELECT coalesce(json_agg(json_build_object('number', attnum, 'declared', format_type(atttypid, atttypmod),
        'initial', (SELECT min(array_to_string(attmissingval, '')) FROM pg_attribute
          WHERE attrelid = ANY (tree.ids) AND attname = a.attname AND atthasmissing),
        'name', attname, 'typeId', atttypid::int8, 'baseId', base.id::int8, 'modifier', base.modifier,
        'type', format_type(base.id, base.modifier), 'enum', ${enumOf('base.id')}, 'isGenerated', attgenerated <> '') ORDER BY attnum), '[]')
      FROM (SELECT * FROM ${attributes}) a, LATERAL (
        WITH RECURSIVE chain (id, modifier, depth) AS (SELECT atttypid, atttypmod, 0 UNION ALL
          SELECT typbasetype, typtypmod, depth + 1 FROM chain JOIN pg_type ON pg_type.oid = id WHERE typtype = 'd')
        SELECT id, modifier FROM chain ORDER BY depth DESC LIMIT 1) base) AS columns,
    ARRAY(SELECT attname::text FROM pg_constraint, unnest(conkey) WITH ORDINALITY AS k (number, place), pg_attribute
      WHERE conrelid = c.oid AND contype = 'p' AND attrelid = c.oid AND attnum = number ORDER BY place) AS key,
    NOT (row_type.xmin = creation.xmin AND row_type.cmin = creation.cmin) AS "mayBeRenamed",
    json_build_object('created', age(creation.xmin), 'named', age(row_type.xmin)) AS ages,
    ARRAY(SELECT DISTINCT attgenerated::text FROM pg_class leaf JOIN pg_attribute ON attrelid = leaf.oid
      WHERE ${checksGeneratedColumns} AND leaf.oid = ANY (tree.ids) AND leaf.relkind = 'r' AND attgenerated <> '' AND NOT attisdropped
        AND (leaf.relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = leaf.oid AND attnum = ANY (indkey)
          AND CASE leaf.relreplident WHEN 'd' THEN indisprimary ELSE indisreplident END))) AS "generatedIdentity",
    (SELECT to_jsonb(p) ->> 'pubgencols' = 's' FROM pg_publication p WHERE pubname = $2) AS "publishesGenerated",
    tree.parts, ${labelsOf('c.oid')} AS labels
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_type row_type ON row_type.oid = c.reltype
    LEFT JOIN pg_depend creation ON classid = 'pg_type'::regclass AND objid = c.reltype AND refobjid = c.oid AND deptype = 'i', LATERAL (
    WITH RECURSIVE tree (id, attached) AS (SELECT c.oid, NULL::text UNION ALL
      SELECT inhrelid, pg_inherits.xmin::text FROM pg_inherits JOIN tree ON inhparent = id WHERE c.relkind = 'p')
    SELECT array_agg(id) AS ids, json_agg(json_build_object('id', id::int8, 'attached', attached, 'file', part.relfilenode::int8,
      'columns', (SELECT left(md5(string_agg(xmin::text, ',' ORDER BY attnum)), 12) FROM pg_attribute WHERE attrelid = id AND attnum > 0),
      'name', part.relname, 'numbers', (SELECT coalesce(json_object_agg(attname, attnum), '{}') FROM pg_attribute
        WHERE attached IS NOT NULL AND attrelid = id AND attnum > 0 AND NOT attisdropped),
      'isLogged', part.relpersistence = 'p', 'isFull', part.relreplident = 'f',
      'hasKey', part.relreplident IN ('d', 'f') AND EXISTS (SELECT FROM pg_index WHERE indrelid = id AND indisprimary AND indimmediate))) AS parts
    FROM tree JOIN pg_class part ON part.oid = id) AS tree
  WHERE nspname = $1 AND relkind IN ('r', 'p')
    AND coalesce(relname = $3::name, NOT relispartition AND NOT starts_with(relname, '${ownPrefix}'))
  ORDER BY relname`

interface Member {
  readonly id: number
  /** Changes with the publication's settings, and whenever the table may have left it and returned. */
  readonly version: string
  readonly isWhole: boolean
  /** The numbers in its column list. */
  readonly listed: string | null
}

/**
 * The tables of an administrator's publication. PostgreSQL 14 has no catalog of row filters, column lists and schemas.
 * A table that is not listed by name leaves with its schema, by moving to another, or by becoming unlogged, of which a
 * new file is the only trace.
 */
async function membersOf(client: Client, publication: string): Promise<Member[]> {
  const { rows } = await client.query<Member>(
    `SELECT coalesce(pg_partition_root(t.relid)::oid, t.relid) AS id,
       concat_ws(' ', p.xmin, (
         SELECT concat_ws(' ', relfilenode, home.xmin, (
           SELECT min(objid) FROM pg_depend listed JOIN pg_depend own USING (classid, objid)
           WHERE classid = to_regclass('pg_publication_namespace') AND listed.refobjid = relnamespace AND own.refobjid = p.oid))
         FROM pg_class c LEFT JOIN pg_depend home
           ON home.classid = c.tableoid AND home.objid = c.oid AND home.refclassid = 'pg_namespace'::regclass
         WHERE c.oid = t.relid AND r.oid IS NULL)) AS version,
       pubinsert AND pubupdate AND pubdelete AND pubtruncate AND coalesce(pg_partition_root(t.relid), t.relid) = t.relid
         AND to_jsonb(r) ->> 'prqual' IS NULL AS "isWhole", to_jsonb(r) ->> 'prattrs' AS listed
     FROM pg_publication p CROSS JOIN pg_get_publication_tables($1::text) t
       LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = t.relid WHERE pubname = $1`,
    [publication],
  )
  return rows
}

export function cannotCapture(name: string, reason: string): Fault {
  return new Fault('option-invalid', `Cannot capture "${name}": ${reason}`, {
    hint: 'Correct that in the source, or leave the table out.',
  })
}

/**
 * PostgreSQL does not record the former parent of a partition. But DETACH updates the catalog rows of all user columns
 * and not those of the system columns, and the two tables share their columns, except those added or dropped since.
 */
function mayBeDetachedFrom(table: Found, parent: Found): boolean {
  if (table.looksDetached !== true || table.id === parent.id) return false
  const shared = table.columns.filter(({ name }) => parent.columns.some((column) => column.name === name))
  return shared.length === Math.min(table.columns.length, parent.columns.length)
}

export async function sourceTables(client: Client, selection: Selection): Promise<SourceTable[]> {
  const { schema, table, publication, isGiven, excludesColumn } = selection
  const { rows } = await client.query<Found>({
    name: 'tables',
    text: select,
    values: [schema, publication, table],
  })
  const members = new Map(
    (isGiven ? await membersOf(client, publication) : []).map((each) => [each.id, each]),
  )
  const partitioned = rows.filter(({ isPartitioned }) => isPartitioned)
  return Array.from(rows, (row) => {
    const {
      isPartitioned,
      isReadable,
      membership,
      parts,
      labels,
      generatedIdentity,
      publishesGenerated,
      ...found
    } = row
    const { id, name, key } = found
    const partitions = parts.filter((part) => part.id !== id)
    const member = members.get(id)
    const listed = member?.listed?.match(/\d+/g)?.map(Number)
    const hidden = found.columns.filter(
      (column) =>
        excludesColumn?.({ id, name, partitions }, column) === true ||
        listed?.includes(column.number) === false,
    )
    const columns = found.columns.filter((column) => !hidden.includes(column))
    const quoted = `${quoteName(schema)}.${quoteName(name)}`
    const isLogged = parts.every((part) => part.isLogged)
    const identifying = columns.filter((column) => key.length === 0 || key.includes(column.name))
    const hasVirtualIdentity = generatedIdentity.includes('v')
    const isStreamed =
      isLogged &&
      (isGiven || !hasVirtualIdentity) &&
      identifying.length > 0 &&
      parts.every(({ hasKey, isFull }) => (key.length > 0 ? hasKey : isFull)) &&
      !identifying.some(({ isGenerated }) => isGenerated)
    const numbers = columns.map(({ number }) => number)
    const declared = columns.map((column) => [column.name, column.typeId, column.type, column.isGenerated])
    const shape = {
      signature: hash('sha256', JSON.stringify([id, numbers, declared, key, isStreamed, membership])),
      storage: Object.fromEntries(
        parts.map((part) => [part.id, { attached: part.attached, file: part.file, columns: part.columns }]),
      ),
      labels: labels ?? {},
    }
    let problem = isReadable ? undefined : cannotCapture(name, 'permission denied for SELECT')
    if (isGiven && (member?.isWhole !== true || (listed && !excludesColumn)))
      problem = cannotCapture(
        name,
        `the publication "${publication}" must have all of its rows${excludesColumn ? '' : ', columns'} and operations, and publish_via_partition_root for partitions`,
      )
    if (hidden.some((column) => key.includes(column.name)))
      problem = cannotCapture(name, 'a column of its primary key is left out')
    const origin = JSON.stringify([
      id,
      keyPlacesOf({ key, columns }).map((place) => numbers[place]),
      isStreamed,
      membership,
      member?.version,
      ...hidden.map(({ number }) => number),
    ])
    const from = isPartitioned ? quoted : `ONLY ${quoted}`
    const isPublished = isGiven ? member !== undefined : membership !== null
    let remedy
    if (hasVirtualIdentity && isGiven)
      remedy = `With a primary key, run: ALTER TABLE ${quoted} REPLICA IDENTITY DEFAULT, also for each partition. Otherwise take the table out of the publication`
    else if (generatedIdentity.includes('s') && publishesGenerated === false && listed === undefined)
      remedy = `Run as its owner: ${publishGeneratedSql(publication)}`
    const blockedWrites =
      isPublished && remedy !== undefined
        ? `PostgreSQL refuses updates and deletes of "${name}", because the publication "${publication}" lacks a generated column of its replica identity. ${remedy}`
        : undefined
    return {
      ...found,
      hasVirtualIdentity,
      sendsGenerated: publishesGenerated === true,
      blockedWrites,
      partitions,
      possibleParents: partitioned.filter((parent) => mayBeDetachedFrom(row, parent)),
      columns,
      hidden,
      quoted,
      from,
      isLogged,
      isStreamed,
      isPublished,
      problem,
      shape,
      origin,
    }
  })
}

export function keyPlacesOf({ key, columns }: Pick<SourceTable, 'key' | 'columns'>): number[] {
  return key.map((name) => columns.findIndex((column) => column.name === name))
}

/** A subquery for the rows in the JSON array of arrays `$1`. */
export function jsonRows(types: readonly string[]): string {
  const values = types.map((type, index) => `(cells ->> ${index})::${type} AS c${index}`)
  return `(SELECT ${values.join(', ')} FROM jsonb_array_elements($1) AS cells)`
}
