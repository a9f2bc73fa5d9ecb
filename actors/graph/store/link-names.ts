// The names of a node, and which node a link's target means.
import { posix } from 'node:path'
import { dayTitle } from '../files/logseq.ts'
import { findBlockIds, fold } from '../markup.ts'
import { defaultTitle } from './node-state.ts'
import type { NodeContent } from '../model.ts'

export interface Candidate {
  readonly id: string
  readonly aliases: () => readonly string[]
}

/** `dayFormat` is how a Logseq folder writes its days. */
export function aliasesOf(
  { id, title, properties }: Pick<NodeContent, 'id' | 'title' | 'properties'>,
  dayFormat?: string,
): string[] {
  const day = dayFormat === undefined ? undefined : dayTitle(id, dayFormat)
  return [title, properties['aliases'], properties['alias'], day]
    .flat()
    .filter((name) => typeof name === 'string')
}

/** A target can mean only the nodes that have this among their names. */
export const lookupName = (target: string): string => fold(defaultTitle(target))

export function namesOf(node: NodeContent | undefined, dayFormat?: string): Set<string> {
  const names = node && [node.id, ...aliasesOf(node, dayFormat), ...findBlockIds(node.text)]
  return new Set(names?.map(lookupName))
}

/** The shortest ID comes first. */
export function byPreference(a: { id: string }, b: { id: string }): number {
  return Array.from(a.id).length - Array.from(b.id).length || Buffer.from(a.id).compare(Buffer.from(b.id))
}

/** Prefers a relative path, then a full path, then the end of a path, then a title or alias. */
export function choose<T extends Candidate>(
  candidates: readonly T[],
  from: string,
  target: string,
): T | undefined {
  const path = fold(target).replace(/^\//, '')
  const relative = posix.join(posix.dirname(fold(from)), path)
  return (
    candidates.find(({ id }) => fold(id) === relative) ??
    candidates.find(({ id }) => `/${fold(id)}`.endsWith(`/${path}`)) ??
    candidates.find(({ aliases }) => aliases().some((name) => fold(name) === path)) ??
    (path.includes('/') ? undefined : candidates[0])
  )
}
