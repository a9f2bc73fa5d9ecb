// Refuses a statement whose answer would come from a value's text, or from dividing doubles as if they were integers.
//
// DuckDB treats JSON as text: it sorts 90 after 1200, and finds "ann" in ["joanna"]. The statement's bound plan has
// the type of each expression, also through aliases and subqueries, so the check walks that plan. It lists what may
// be done with JSON, and refuses everything else.
import { tagPattern } from './macros.ts'
import { EngineError, unknownKind } from './protocol.ts'
import type { ColumnAdvice } from './protocol.ts'

export type PlanNode = Readonly<Record<string, unknown>>

/** Where the statement's own text has a cast. DuckDB gives the casts that it adds the location of their operand. */
export interface WrittenCasts {
  readonly all: ReadonlySet<unknown>
  /** Those that are whole columns of the result. */
  readonly selected: ReadonlySet<unknown>
  /** Those written as `try_cast`. */
  readonly tried: ReadonlySet<unknown>
}

/** These pass a value on, without looking into it. */
const passing = new Set(
  `case_expr bound_unnest lambda typeof struct_pack struct_extract struct_extract_at row list_value list_extract
  array_extract list_transform list_filter len length array_length list array_agg first last any_value arbitrary
  window_lag window_lead window_first_value window_last_value window_nth_value`.split(/\s+/),
)
/** These pass on their first argument, and compare the second. */
const choosing = /^(arg_?(min|max)(_null)?|(min|max)_by)$/
/** As JSON, a date has DuckDB's text, and neither its tag nor its ISO form. */
const followingPaths = /^(json_(extract.*|value|exists|contains|transform.*)|->>?)$/
const nullTests = new Set(['operator_is_null', 'operator_is_not_null', 'operator_coalesce', 'count'])
const orderings = new Set(['orders', 'arg_orders'])
const groupings = new Set(['groups', 'partitions', 'distinct_targets', 'key_targets'])

/** @param advice for the columns of the statement's tables @throws {EngineError} */
export function checkPlan(plan: unknown, casts: WrittenCasts, advice: readonly ColumnAdvice[]): void {
  const nodes = nodesIn(plan)
  const extracts = nodes.filter((node) => /^json_extract(_path)?$/.test(nameOf(node)))
  const jsonColumns = new Set(advice.flatMap(({ column, kind }) => (kind === 'json' ? column : [])))
  // To run a correlated subquery, DuckDB groups and joins by the outer values, and names the first such group "#[…]".
  const isCorrelated = nodes.some((node) =>
    listOf(node['groups']).some((group) => isJson(group) && aliasOf(group).startsWith('#[')),
  )

  const refuse = (use: string, value: PlanNode): never => {
    throw new EngineError(
      'invalid',
      `it ${use} a JSON value, which DuckDB would treat as text`,
      jsonHint(adviceOn(value, 'json')),
    )
  }
  /** Prefers the columns that the expression names, and then those that the statement reads. */
  const adviceOn = (value: PlanNode, kind: ColumnAdvice['kind']): ColumnAdvice[] => {
    const ofKind = advice.filter((one) => one.kind === kind)
    const namedIn = (some: PlanNode[]): ColumnAdvice[] =>
      ofKind.filter(({ column }) => some.some((node) => aliasOf(node) === column))
    const read = ofKind.filter(({ column }) => nodes.some((node) => columnsRead(node).includes(column)))
    return [namedIn(nodesIn(value)), read].find(({ length }) => length > 0) ?? ofKind
  }
  /** A null inside JSON is not SQL's null, so only a whole column can be tested. */
  const isWholeColumn = (value: PlanNode): boolean =>
    extracts.length === 0 ||
    (jsonColumns.has(aliasOf(value)) && extracts.every((one) => aliasOf(one) !== aliasOf(value)))

  const checkCast = (cast: PlanNode, operand: PlanNode, parent: PlanNode | undefined): void => {
    const location = cast['query_location']
    const isToText = typeOf(cast)['id'] === 'VARCHAR'
    if (isJson(operand) && !isJson(cast)) {
      const isWritten = (isToText ? casts.selected : casts.all).has(location)
      if (!isWritten && !readsJson(parent)) refuse('computes with', operand)
      // A stored date or bigint has a tag, which a cast does not understand: it fails, or with try_cast gives null.
      if (casts.tried.has(location)) refuse('uses try_cast on', operand)
      if (/^(TIME|DATE)/.test(String(typeOf(cast)['id']))) refuse('takes a time from', operand)
    } else if (isToText && !isJson(cast) && typeOf(operand)['id'] === 'DOUBLE') {
      const column = adviceOn(operand, 'number').find(({ isDeclared }) => !isDeclared)
      if (column !== undefined)
        throw new EngineError(
          'invalid',
          `it uses "${column.column}" as text, and a double such as 7 would become "7.0"`,
          `If it is always whole, declare it: ${column.line}. Otherwise, use format(), or cast it to an integer.`,
        )
    }
  }

  const checkExpression = (node: PlanNode, parent: PlanNode | undefined): void => {
    const [name, operands] = [nameOf(node), operandsOf(node)]
    if (node['type'] === 'OPERATOR_CAST') return operands[0] && checkCast(node, operands[0], parent)
    if (/^(\/\/|divide)$/.test(name) && /^(DOUBLE|FLOAT)$/.test(String(typeOf(node)['id']))) {
      const lines = adviceOn(node, 'number').map(({ line }) => line)
      throw new EngineError(
        'invalid',
        'it uses // on a double, where DuckDB keeps the fraction',
        `Write floor(a / b)${lines.length === 0 ? '' : `, or declare a whole number: ${lines.slice(0, 3).join(', or ')}`}.`,
      )
    }
    if (followingPaths.test(name) && nodesIn(operands[0]).some(isDateAsJson))
      throw new EngineError(
        'invalid',
        'it reads a date, or a list or object with one, as JSON',
        'A declared column is no JSON. Use it directly, as in paid_at, address.city or tags[1].',
      )
    for (const [at, operand] of operands.entries()) {
      if (!isJson(operand)) continue
      if (name === 'json_value') refuse('calls json_value on', operand)
      if (node['aggregate_type'] === 'DISTINCT' || node['distinct'] === true) refuse('compares', operand)
      if (readsJson(node) || passing.has(name) || (choosing.test(name) && at === 0)) continue
      if (!nullTests.has(name)) refuse('computes with', operand)
      const isFallback = name === 'operator_coalesce' && at === operands.length - 1
      if (!isFallback && !isWholeColumn(operand)) refuse('tests for null inside', operand)
    }
  }

  const visit = (node: unknown, parent: PlanNode | undefined): void => {
    if (typeof node !== 'object' || node === null) return
    if (Array.isArray(node)) return node.forEach((one) => visit(one, parent))
    const members = node as PlanNode
    const isExpression = 'expression_class' in members
    if (isExpression) checkExpression(members, parent)
    for (const [key, member] of Object.entries(members)) {
      for (const one of listOf(member)) {
        const compared = [one['left'], one['right']].find(isJson)
        const isOwnJoin = isCorrelated && one['comparison'] === 'COMPARE_NOT_DISTINCT_FROM'
        if (key === 'conditions' && compared !== undefined && !isOwnJoin) refuse('compares', compared)
        if (orderings.has(key) && isJson(one['expression'])) refuse('sorts by', one['expression'])
        if (groupings.has(key) && isJson(one) && !isCorrelated) refuse('groups by', one)
      }
      visit(member, isExpression ? members : undefined)
    }
  }
  visit(plan, undefined)
}

export function jsonHint(advice: readonly ColumnAdvice[]): string {
  const lines = advice.flatMap(({ kind, line }) => (kind === 'json' ? line : [])).slice(0, 3)
  const kinds = lines.some((line) => line.includes(unknownKind))
    ? ` ${unknownKind} is 'string', 'number', 'integer', 'boolean', 'bigint' or 'date'.`
    : ''
  const declare = `Declare the kind of its values, as in ${lines.join(', or ')}.${kinds} Otherwise, cast`
  return `${lines.length === 0 ? 'Cast' : declare} the value, as in x::double, or take its text with x ->> '$'.`
}

/** Every object in a tree. */
export function nodesIn(tree: unknown, found: PlanNode[] = []): PlanNode[] {
  if (typeof tree !== 'object' || tree === null) return found
  if (!Array.isArray(tree)) found.push(tree as PlanNode)
  for (const member of Object.values(tree)) nodesIn(member, found)
  return found
}

function listOf(member: unknown): PlanNode[] {
  return Array.isArray(member)
    ? member.filter((one): one is PlanNode => typeof one === 'object' && one !== null)
    : []
}

function operandsOf(node: PlanNode): PlanNode[] {
  return listOf(Object.values(node).flat()).filter((one) => 'expression_class' in one)
}

/** That of a function, or else the kind of the expression. */
function nameOf(node: PlanNode): string {
  const path = (node['qname'] as { path?: string[] } | undefined)?.path
  return 'expression_class' in node ? String(path?.at(-1) ?? node['name'] ?? node['type']).toLowerCase() : ''
}

function aliasOf(node: PlanNode): string {
  return typeof node['alias'] === 'string' ? node['alias'] : ''
}

function typeOf(node: PlanNode): PlanNode {
  return (node['return_type'] ?? {}) as PlanNode
}

/** Also a list or an object with JSON in it. */
function isJson(node: unknown): node is PlanNode {
  if (typeof node !== 'object' || node === null) return false
  return nodesIn(typeOf(node as PlanNode)).some((part) => part['alias'] === 'JSON')
}

function isDateAsJson(node: PlanNode): boolean {
  if (node['type'] !== 'OPERATOR_CAST' || !isJson(node)) return false
  return nodesIn(typeOf(operandsOf(node)[0] ?? {})).some(({ id }) => String(id).startsWith('TIMESTAMP'))
}

/** A JSON function, or the part of Troupe's `->>` that removes the tags. */
function readsJson(node: PlanNode | undefined): boolean {
  if (node === undefined) return false
  const pattern = operandsOf(node)[1]?.['value'] as PlanNode | undefined
  return /json|^->>?$/.test(nameOf(node)) || pattern?.['value'] === tagPattern
}

function columnsRead(node: PlanNode): unknown[] {
  const names = Array.isArray(node['names']) ? (node['names'] as unknown[]) : []
  return listOf(node['column_indexes']).map(({ index }) => names[Number(index)])
}
