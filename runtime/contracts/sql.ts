// The types of SQL over entities.

export type ColumnKind = 'string' | 'number' | 'boolean' | 'bigint' | 'date' | 'json'

/** The kinds that can hold a value of this type. */
type KindOf<T> =
  | 'json'
  | (unknown extends T ? ColumnKind : never)
  | (T extends string ? 'string' : never)
  | (T extends number ? 'number' : never)
  | (T extends boolean ? 'boolean' : never)
  | (T extends bigint ? 'bigint' : never)
  | (T extends Date ? 'date' : never)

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
