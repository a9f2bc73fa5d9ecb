// The types of SQL over entities.

/** The kind of a single value. An `integer` is a number that is whole and exact. */
export type ValueKind = 'string' | 'number' | 'integer' | 'boolean' | 'bigint' | 'date' | 'json'

/** A single value, a list such as `['string']`, or a nested object such as `{ city: 'string' }`. */
export type ColumnKind = ValueKind | readonly [ColumnKind] | { readonly [field: string]: ColumnKind }

/** The kinds that can hold a value of this type. */
type KindOf<T> = 'json' | (unknown extends T ? ColumnKind : ExactKindOf<NonNullable<T>>)

type ExactKindOf<T> = T extends string
  ? 'string'
  : T extends number
    ? 'number' | 'integer'
    : T extends boolean
      ? 'boolean'
      : T extends bigint
        ? 'bigint'
        : T extends Date
          ? 'date'
          : T extends readonly (infer V)[] | ReadonlySet<infer V>
            ? readonly [KindOf<V>]
            : { readonly [F in keyof T]?: KindOf<T[F]> }

type ItemOf<T> = T extends
  | ReadonlyMap<unknown, infer V>
  | readonly (infer V)[]
  | Readonly<Record<string, infer V>>
  ? V
  : never

/** For each field of a state: its column's kind, `false` to leave it out, or the columns of a table of its items. */
export type Columns<S> = unknown extends S
  ? object
  : {
      readonly [K in keyof S]?:
        | KindOf<S[K]>
        | false
        | readonly [{ readonly [F in keyof ItemOf<S[K]>]?: KindOf<ItemOf<S[K]>[F]> }]
    }

/** A statement, which runs when it is awaited. Inside another `sql` template, it is inserted as text instead. */
export type SqlStatement<Row> = PromiseLike<Row[]>

/** Runs one `SELECT` in DuckDB's dialect. Each `${value}` is bound: a string, number, boolean, bigint, date, null or a list. */
export type Sql = <Row = Record<string, unknown>>(
  strings: TemplateStringsArray,
  ...values: readonly unknown[]
) => SqlStatement<Row>
