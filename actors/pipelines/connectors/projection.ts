// Narrows the read of a database to the columns that its caller needs.
import type { TypingOptions } from '../data/typing.ts'
import type { ReadContext } from './connector.ts'

export function project<T extends { readonly name: string }>(
  all: readonly T[],
  { columns: names, typing }: Pick<ReadContext, 'columns' | 'typing'>,
): { columns: readonly T[]; typing: TypingOptions; isProjected: boolean } {
  const columns = all.filter(({ name }) => names?.includes(name))
  if (columns.length === 0 || columns.length === all.length)
    return { columns: all, typing, isProjected: false }
  const types = Object.entries(typing.types ?? {}).filter(([name]) => name === '*' || names?.includes(name))
  return { columns, typing: { ...typing, types: Object.fromEntries(types) }, isProjected: true }
}
