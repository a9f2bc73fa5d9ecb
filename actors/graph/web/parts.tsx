// Links, tags and data access that the graph's views share.
import { createContext, use, useEffect, useRef } from 'react'
import { Link, useCommand } from 'troupe/inspector'
import type { Context, ReactNode } from 'react'

/** The newest version that the page has been told of. */
export const GraphVersion: Context<number> = createContext(0)
const refreshDelayMs = 100

/** Runs a command again when the graph changes. */
export function useLive<T>(name: string, input: object | null = {}): ReturnType<typeof useCommand<T>> {
  const query = useCommand<T>(name, input)
  const version = use(GraphVersion)
  const first = useRef(version)
  useEffect(() => {
    if (version === first.current) return undefined
    const timer = setTimeout(() => query.refresh(), refreshDelayMs)
    return () => clearTimeout(timer)
  }, [version])
  return query
}

export function NoteLink({
  id,
  heading,
  children,
}: {
  id: string
  heading?: string | undefined
  children?: ReactNode
}): ReactNode {
  return (
    <Link page="graph" params={{ note: id, heading }}>
      {children ?? id}
    </Link>
  )
}

export function Tags({ tags }: { tags: readonly string[] }): ReactNode {
  return (
    <span className="note-tags">
      {[...new Set(tags)].map((tag) => (
        <Link key={tag} page="graph" params={{ q: `#${tag}` }}>
          #{tag}
        </Link>
      ))}
    </span>
  )
}

export function splitList(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)
}
