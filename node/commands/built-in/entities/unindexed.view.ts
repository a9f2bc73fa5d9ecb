// Console output for the entities that a command has left out.
import type { Style } from '../../framework/format/style.ts'
import type { WithUnindexed } from './unindexed.ts'

export function withUnindexed(text: string, { unindexed }: WithUnindexed, style: Style): string {
  if (unindexed === undefined) return text
  const paths = unindexed.map((path) => style.safe(path, 200)).join(', ')
  return `${text}\n${style.paint('warning', `Entities that cannot be indexed are left out, including: ${paths}`)}`
}
