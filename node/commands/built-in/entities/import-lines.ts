// Reads and checks the lines of a file for `import`.
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { comparedFields, indexFieldsOf, rowFields } from '../../../../runtime/durable/state/index-fields.ts'
import { currentState } from '../../../../runtime/durable/state/replay.ts'
import { fieldsOf, removedFields, shapeOf } from '../../../../runtime/durable/state/state-fields.ts'
import { roundingIn } from '../../../platform/json/exact-numbers.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { isDictionary, isPlainObject } from '../../../../runtime/base/predicates.ts'
import { tablesOf } from '../../../../runtime/definitions/sql-tables.ts'
import { fromExactJson } from '../../../../transports/codec/exact-json.ts'
import { encodeFields, indexFieldsMax } from '../../../features/queries/index.ts'
import { cellsOf } from '../../../features/sql/rows.ts'
import { storedEntity } from '../../../journal/walk.ts'
import { durableDelayMsMax, durableTimersMax } from '../../../../runtime/durable/timers/durable-timer.ts'
import { reservedKindOf } from '../../../../runtime/durable/timers/internal-kinds.ts'
import { applyMarks } from './state-marks.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Table } from '../../../../runtime/definitions/sql-tables.ts'
import type { ReadLine } from '../../../journal/import-export/export-file.ts'
import type { DurableTimer } from '../../../../runtime/durable/delivery-state.ts'

export interface ImportLine {
  readonly path: string
  /** A commit with the state, in the loaded version, and the timers. */
  readonly body: Uint8Array
  /** What `index` returns for the state. Undefined if the type has no index. */
  readonly fields: IndexFields | null | undefined
  readonly hasTimers: boolean
  readonly erasedAtMs: number | undefined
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
    this.#tables = tablesOf(definition)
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
    const rounding = roundingIn(text)
    if (rounding !== undefined) throw new TypeError(rounding)
    if (given['deleted'] === true) throw new TypeError('it is a deletion, and import only creates entities')
    if (/^(reset|position)$/.test(Object.keys(given).join())) return undefined
    const {
      key,
      version = definition.version,
      state,
      removed = [],
      timers = [],
      erasedAtMs,
      withoutPrototype,
      same,
      ...others
    } = given
    const [other] = Object.keys(others)
    if (other !== undefined) throw new TypeError(`it has the unknown field "${other}"`)
    if (typeof key !== 'string' || state === undefined)
      throw new TypeError('it needs a string "key" and a "state"')
    if (typeof version !== 'number' || !Number.isSafeInteger(version) || version < 1)
      throw new TypeError('"version" is not a positive whole number')
    if (!Array.isArray(removed)) throw new TypeError('"removed" is not a list')
    if (!Array.isArray(timers) || timers.length > durableTimersMax)
      throw new TypeError(`"timers" is not a list of at most ${durableTimersMax}`)
    if (erasedAtMs !== undefined && typeof erasedAtMs !== 'number')
      throw new TypeError('"erasedAtMs" is not a number')
    const path = entityPath(definition, key)
    const entity = storedEntity(definition, path)
    const written = fromExactJson(state, (to) => refAt(this.#host, to))
    applyMarks(written, { withoutPrototype, same })
    const initial = entity.fresh()
    // The lines of `export` have a version, and may lack a field that a later release has added.
    if (!('version' in given)) checkSpelling(written, initial, definition.spec.columns)
    const data = currentState(entity, { version, data: written, removed: removed.map(String) })
    if (isPlainObject(initial)) {
      if (!isDictionary(data)) throw new TypeError('"state" is not an object')
      checkCollections(data, initial, definition.spec.columns)
      // A handler may have stored another kind, so a line of `export` is taken as it is.
      if (!('version' in given)) checkKinds(data, initial, '', definition.spec.columns)
    }
    const lacking = removedFields(data, shapeOf(initial))
    const body = new Uint8Array(
      this.#codec.encode(
        {
          state: { version: definition.version, data, ...(lacking && { removed: lacking }) },
          ...(timers.length > 0 && { timers: timers.map((timer) => this.#timerOf(timer)) }),
        },
        'store its state',
      ),
    )
    cellsOf(this.#tables, key, data)
    const indexed = definition.spec.index && indexFieldsOf(definition, copyData(data))
    const fields = indexed === undefined ? null : rowFields(indexed)
    if (comparedFields(definition, fields).length > indexFieldsMax)
      throw new TypeError(`index returns more than ${indexFieldsMax} fields`)
    if (fields !== null) encodeFields(this.#codec, path, fields)
    if (new Set(timers.map((timer: DurableTimer) => timer.key)).size < timers.length)
      throw new TypeError('two timers have the same key')
    return { path, body, fields: indexed, hasTimers: timers.length > 0, erasedAtMs }
  }

  #timerOf(given: unknown): DurableTimer {
    const {
      key,
      name,
      payload,
      dueMs,
      periodMs,
      catchUp = 'once',
      ...others
    } = Object(given) as Record<string, unknown>
    const [other] = Object.keys(others)
    if (other !== undefined) throw new TypeError(`a timer has the unknown field "${other}"`)
    if (
      typeof key !== 'string' ||
      key === '' ||
      typeof name !== 'string' ||
      typeof dueMs !== 'number' ||
      dueMs < 0
    )
      throw new TypeError('a timer needs the strings "key" and "name", and the time "dueMs"')
    if (
      periodMs !== undefined &&
      !(typeof periodMs === 'number' && periodMs >= 1 && periodMs <= durableDelayMsMax)
    )
      throw new TypeError(`"periodMs" of the timer "${key}" is not a number from 1 to ${durableDelayMsMax}`)
    if (catchUp !== 'skip' && catchUp !== 'once' && catchUp !== 'each')
      throw new TypeError(`"catchUp" of the timer "${key}" is not skip, once or each`)
    if (!this.#definition.understands(name))
      throw new TypeError(`the type has no handler "${name}" for the timer "${key}"`)
    const timer = {
      key,
      name,
      payload: fromExactJson(payload, (to) => refAt(this.#host, to)),
      dueMs,
      periodMs,
      catchUp,
    } as const
    if (reservedKindOf(key) !== undefined) throw new TypeError(`the key of the timer "${key}" is reserved`)
    return timer
  }
}

/** A state may have optional fields and may lack fields, but both at once are probably a misspelling. */
function checkSpelling(state: unknown, initial: unknown, columns: object = {}): void {
  const [given, known] = [new Set(fieldsOf(state)), new Set(fieldsOf(initial))]
  const undeclared = given.difference(known).difference(new Set(Object.keys(columns)))
  const [[unknown], [missing]] = [undeclared, known.difference(given)]
  if (unknown !== undefined && missing !== undefined)
    throw new TypeError(
      `it has "${unknown}", which state() lacks, and lacks "${missing}"; correct the name, or give both`,
    )
}

/** JSON has no Map or Set, so a file that was written by hand easily has a list or an object there. */
function checkCollections(
  state: Record<string, unknown>,
  initial: Record<string, unknown>,
  columns: object = {},
): void {
  for (const [field, value] of Object.entries(initial)) {
    const Kind = [Map, Set, Array].find((one) => value instanceof one)
    const given = state[field] ?? value
    if (Kind !== undefined && !(given instanceof Kind) && Reflect.get(columns, field) !== 'json')
      throw new TypeError(`"${field}" holds a value that is no ${Kind.name}`)
  }
}

/** At any depth, a field must have the kind of its default, unless either is null or absent. */
function checkKinds(
  state: Record<string, unknown>,
  initial: Record<string, unknown>,
  above: string,
  columns: object = {},
): void {
  for (const [field, usual] of Object.entries(initial)) {
    const given = Object.hasOwn(state, field) ? state[field] : undefined
    if ((given ?? null) === null || (usual ?? null) === null || Reflect.get(columns, field) === 'json')
      continue
    if (kindOf(given) !== kindOf(usual))
      throw new TypeError(
        `"${above}${field}" holds a value of type ${kindOf(given)}, where state() has ${kindOf(usual)}`,
      )
    if (isPlainObject(given) && isPlainObject(usual)) checkKinds(given, usual, `${above}${field}.`)
  }
}

function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

export function lineRefused({ number }: ReadLine, problem: string): Fault {
  return new Fault('import-refused', `Cannot import line ${number}: ${escapeText(problem, 400)}`, {
    hint: 'Correct the file, and run the command again. Each line is {"key":"…","state":{…}}, as "export" writes it. For CSV or flat records, pass --key COLUMN.',
    details: { line: number },
  })
}
