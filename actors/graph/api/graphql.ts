// The GraphQL schema and its resolvers. A request stops when its fields, text or time exceed the budget.
import { GraphQLError, buildSchema, defaultFieldResolver, execute, parse, validate } from 'graphql'
import { Fault, Mutex } from 'troupe'
import { isRecord, messageOf } from '../../shared/values.ts'
import { commandLimits, tooExpensive } from '../query/budget.ts'
import type { FormattedExecutionResult, GraphQLFieldResolver, GraphQLFormattedError } from 'graphql'
import type { Edge, GraphNode } from '../model.ts'
import type { Paging } from '../store/graph-index.ts'
import type { Device } from '../device.ts'
import type { Query } from '../query/query.ts'

/** The highest cost of a GraphQL request: 1 per resolved field, per list item and per 1,000 characters. */
const graphqlCostMax = 20_000
/** The longest GraphQL document, in tokens. */
const graphqlTokensMax = 1_000
/** The time after which a GraphQL request resolves no further field. */
const graphqlMsMax = 5_000
/** The largest page of a GraphQL list. */
const graphqlPageMax = 1_000

const paging = 'limit: Int! = 50, offset: Int! = 0'
const schema = buildSchema(`
  scalar JSON
  type Node {
    id: ID!, type: String!, title: String!, text: String!, tags: [String!]!, properties: JSON!, attachments: JSON!, version: Int!
    edges(type: String, ${paging}): [Edge!]!
    backlinks(type: String, ${paging}): [Edge!]!
    history(${paging}): [Revision!]!
  }
  type Edge { from: Node!, type: String!, to: Node!, properties: JSON! }
  type Revision { version: Int!, atMs: Float!, author: String!, device: String! }
  type Hit { node: Node!, snippet: String!, score: Float! }
  type Update { version: Int!, changed: [ID!]! }
  type Query {
    version: Int!
    node(id: ID!, at: Int): Node
    nodes(type: String, tag: String, ${paging}): [Node!]!
    search(words: String!, ${paging}): [Hit!]!
    match(query: JSON!): JSON!
  }
  type Mutation { update(operations: JSON!): Update! }
`)

interface Request {
  readonly query: string
  readonly signal: AbortSignal
  readonly variables?: Record<string, unknown> | undefined
  readonly operationName?: string | undefined
}

type Update = (operations: unknown) => Promise<unknown>
type Resolvers = Record<string, (source: never, args: never) => unknown>

function resolversOf({ graph, queries }: Device, update: Update, signal: AbortSignal): Resolvers {
  const options = { signal, limits: { ...commandLimits, ms: graphqlMsMax } }
  return {
    'Query.version': () => graph.version,
    'Query.node': (_, { id, at }: { id: string; at?: number }) =>
      at === undefined ? graph.index.get(id) : graph.get(id, at),
    'Query.nodes': async (_, filter: Paging) =>
      (await queries.list(filter, options)).flatMap(({ id }) => graph.index.get(id) ?? []),
    'Query.search': (_, { words, ...page }: Paging & { words: string }) => graph.search(words, page),
    'Query.match': (_, { query }: { query: Query }) => queries.query(query, options),
    'Mutation.update': (_, { operations }: { operations: unknown }) =>
      update(JSON.parse(JSON.stringify(operations))),
    'Node.edges': ({ id }: GraphNode, filter: Paging) => graph.edges({ ...filter, from: id }),
    'Node.backlinks': ({ id }: GraphNode, filter: Paging) => graph.edges({ ...filter, to: id }),
    'Node.history': ({ id }: GraphNode, page: Paging) => graph.history(id, page),
    'Edge.from': ({ from }: Edge) => graph.get(from),
    'Edge.to': ({ to }: Edge) => graph.get(to),
    'Hit.node': ({ id }: GraphNode) => graph.get(id),
  }
}

function metered(resolvers: Resolvers): GraphQLFieldResolver<unknown, unknown, Paging> {
  const deadlineMs = performance.now() + graphqlMsMax
  let cost = 0
  const resolveField: GraphQLFieldResolver<unknown, unknown, Paging> = (source, args, context, info) => {
    if (++cost > graphqlCostMax) throw tooExpensive(`${graphqlCostMax} cost units`)
    if (performance.now() > deadlineMs) throw tooExpensive(`${graphqlMsMax} ms`)
    const { limit = 0, offset = 0 } = args
    if (limit < 0 || limit > graphqlPageMax || offset < 0)
      throw new GraphQLError(`limit must be from 0 to ${graphqlPageMax}, and offset at least 0`)
    const resolve = resolvers[`${info.parentType.name}.${info.fieldName}`]
    const given = Object.fromEntries(Object.entries(args).filter(([, value]) => value !== null))
    const value: unknown = resolve
      ? resolve(source as never, given as never)
      : defaultFieldResolver(source, args, context, info)
    const charge = (result: unknown): unknown => {
      if (Array.isArray(result)) cost += result.length
      if (resolve === undefined || info.fieldName === 'match') cost += JSON.stringify(result).length / 1_000
      return result
    }
    return value instanceof Promise ? value.then(charge) : charge(value)
  }
  // The top fields take turns, so that each is checked against what the earlier ones have cost.
  const turns = new Mutex()
  return (...call) =>
    call[3].path.prev ? resolveField(...call) : turns.run(() => Promise.try(resolveField, ...call))
}

export async function runGraphql(
  device: Device,
  { query, variables, operationName, signal }: Request,
  update: Update,
): Promise<FormattedExecutionResult> {
  try {
    if (!isRecord(variables ?? {})) throw new GraphQLError('variables must be an object')
    const document = parse(query, { maxLexicalTokens: graphqlTokensMax })
    const invalid = validate(schema, document)
    if (invalid.length > 0) return { errors: invalid.map(formatError) }
    const fieldResolver = metered(resolversOf(device, update, signal))
    const { data = null, errors } = await execute({
      schema,
      document,
      variableValues: variables,
      operationName,
      fieldResolver,
    })
    return errors === undefined ? { data } : { data, errors: errors.map(formatError) }
  } catch (error) {
    return { errors: [formatError(error)] }
  }
}

function formatError(error: unknown): GraphQLFormattedError {
  if (!(error instanceof GraphQLError)) return { message: messageOf(error) }
  const fault = error.cause
  return { ...error.toJSON(), ...(Fault.is(fault) && { extensions: { code: fault.code, hint: fault.hint } }) }
}
