// Reads and checks the lines of a file for `import`.
import { copyData } from '../../../../runtime/durable/state/copy-data.ts'
import { comparedFields, indexFieldsOf, rowFields } from '../../../../runtime/durable/state/index-fields.ts'
import { currentState } from '../../../../runtime/durable/state/replay.ts'
import { entityPath } from '../../../../runtime/entity-key.ts'
import { Fault } from '../../../../runtime/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { isPlainObject } from '../../../../runtime/predicates.ts'
import { tablesOf } from '../../../../runtime/sql-tables.ts'
import { fromExactJson } from '../../../../transports/codec/exact-json.ts'
import { encodeFields, indexFieldsMax } from '../../../features/queries/index.ts'
import { cellsOf } from '../../../features/sql/rows.ts'
import { storedEntity } from '../../../journal/walk.ts'
import type { Host } from '../../../../runtime/cell.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { ActorDefinition } from '../../../../runtime/definition.ts'
import type { Table } from '../../../../runtime/sql-tables.ts'
import type { ReadLine } from '../../../journal/import-export/export-file.ts'

export interface ImportLine {
  readonly path: string
  /** A commit with nothing but the state, in the loaded version. */
  readonly body: Uint8Array
}

export class ImportLines {
  readonly #host: Host
  readonly #codec: CommitCodec
  readonly #definition: ActorDefinition
  readonly #tables: readonly Table[]

  constructor(host: Host, codec: CommitCodec, definition: ActorDefinition) {
    this.#host = host
    this.#codec = codec
    this.#definition = definition
    this.#tables = definition.spec.columns === undefined ? [] : tablesOf(definition)
  }

  /** Undefined for the first and last line of `export --since`. @throws {Fault} `import-refused` */
  parse(line: ReadLine): ImportLine | undefined {
    try {
      return this.#parse(line.text)
    } catch (error) {
      throw lineRefused(line, describeThrown(error).message)
    }
  }

  #parse(text: string): ImportLine | undefined {
    const definition = this.#definition
    const given: unknown = JSON.parse(text)
    if (!isPlainObject(given)) throw new TypeError('it is not an object')
    if (/^(reset|position)$/.test(Object.keys(given).join())) return undefined
    const { key, version = definition.version, state, ...others } = given
    const [other] = Object.keys(others)
    if (other !== undefined) throw new TypeError(`it has the unknown field "${other}"`)
    if (typeof key !== 'string' || state === undefined)
      throw new TypeError('it needs a string "key" and a "state"')
    if (typeof version !== 'number' || !Number.isSafeInteger(version) || version < 1)
      throw new TypeError('"version" is not a positive whole number')
    const path = entityPath(definition, key)
    const entity = storedEntity(definition, path)
    const written = fromExactJson(state, (to) => refAt(this.#host, to))
    const data = currentState(entity, { version, data: written })
    if (isPlainObject(entity.fresh()) && !isPlainObject(data)) throw new TypeError('"state" is not an object')
    const body = new Uint8Array(
      this.#codec.encode({ state: { version: definition.version, data } }, 'store its state'),
    )
    cellsOf(this.#tables, key, data)
    const fields =
      definition.spec.index === undefined ? null : rowFields(indexFieldsOf(definition, copyData(data)))
    if (comparedFields(definition, fields).length > indexFieldsMax)
      throw new TypeError(`index returns more than ${indexFieldsMax} fields`)
    if (fields !== null) encodeFields(this.#codec, path, fields)
    return { path, body }
  }
}

export function lineRefused({ number }: ReadLine, problem: string): Fault {
  return new Fault('import-refused', `Cannot import line ${number}: ${escapeText(problem, 400)}`, {
    hint: 'Correct the file, and run the command again. Each line is {"key":"…","state":{…}}, as "export" writes it.',
    details: { line: number },
  })
}
