// A collapsible view of a JSON value. Collapsed parts are not rendered.
import { useState } from 'react'
import { ActorLink } from './display.tsx'
import { plural } from '../data/format.ts'
import type { ReactNode } from 'react'

const batchSize = 100

export function JsonView({ value }: { value: unknown }): ReactNode {
  return (
    <div className="code json" tabIndex={0}>
      <Member value={value} depth={0} />
    </div>
  )
}

function Member({ name, value, depth }: { name?: string; value: unknown; depth: number }): ReactNode {
  const [isOpen, setOpen] = useState(depth < 2)
  const [shown, setShown] = useState(batchSize)
  const label = name !== undefined && (
    <>
      <bdi>{name}</bdi>:{' '}
    </>
  )
  const entries: [string, unknown][] =
    typeof value === 'object' && value !== null ? Object.entries(value) : []
  const [first] = entries
  if (first === undefined)
    return (
      <div>
        {label}
        <bdi className={`json-${typeof value}`}>{JSON.stringify(value) ?? 'undefined'}</bdi>
      </div>
    )
  if (entries.length === 1 && first[0] === '$ref' && typeof first[1] === 'string')
    return (
      <div>
        {label}
        <ActorLink path={first[1]} />
      </div>
    )
  return (
    <div>
      <button type="button" className="disclosure" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {label}
        <span className="muted">
          {Array.isArray(value)
            ? `[${plural(entries.length, 'item')}]`
            : `{${plural(entries.length, 'key')}}`}
        </span>
      </button>
      {isOpen && (
        <div className="json-members">
          {entries.slice(0, shown).map(([key, member]) => (
            <Member key={key} name={key} value={member} depth={depth + 1} />
          ))}
          {entries.length > shown && (
            <button type="button" className="button" onClick={() => setShown(shown + batchSize)}>
              Show more
            </button>
          )}
        </div>
      )}
    </div>
  )
}
