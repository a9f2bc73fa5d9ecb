// Small read-only elements: badges, figures, key-value lists and links.
import { href } from '../data/router.ts'
import { formatNumber } from '../data/format.ts'
import { readablePath } from '../../../commands/framework/format/readable-path.ts'
import type { Params } from '../data/router.ts'
import type { PropsWithChildren, ReactNode } from 'react'

export type Tone = 'neutral' | 'info' | 'good' | 'warn' | 'bad'

export interface Toned {
  readonly tone?: Tone | undefined
}

export function Badge({ tone = 'neutral', children }: PropsWithChildren<Toned>): ReactNode {
  return <span className={`badge tone-${tone}`}>{children}</span>
}

export function Stats({ children }: PropsWithChildren): ReactNode {
  return <div className="stats">{children}</div>
}

export function Stat({
  label,
  value,
  hint,
  tone,
}: Toned & { label: string; value: ReactNode; hint?: ReactNode }): ReactNode {
  return (
    <div className="card stat">
      <span className="muted">{label}</span>
      <strong className={tone && `tone-${tone}`}>
        {typeof value === 'number' ? formatNumber(value) : value}
      </strong>
      <small className="muted">{hint}</small>
    </div>
  )
}

/** Undefined values are left out. */
export function Facts({ items }: { items: Readonly<Record<string, ReactNode>> }): ReactNode {
  return (
    <dl className="facts">
      {Object.entries(items)
        .filter(([, value]) => value !== undefined)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  )
}

export function Meter({
  label,
  value,
  max = 1,
  tone = 'info',
}: Toned & { label: string; value: number; max?: number }): ReactNode {
  const share = max > 0 ? Math.min(1, Math.max(0, value / max)) : 0
  return (
    <span
      className={`meter tone-${tone}`}
      role="meter"
      aria-label={label}
      aria-valuenow={Math.round(share * 100)}
    >
      <span style={{ width: `${share * 100}%` }} />
    </span>
  )
}

export function Code({ children }: PropsWithChildren): ReactNode {
  return (
    <pre className="code" tabIndex={0}>
      {children}
    </pre>
  )
}

export function Link({
  page,
  params,
  children,
}: PropsWithChildren<{ page: string; params?: Params }>): ReactNode {
  return <a href={href(page, params)}>{children}</a>
}

export function ActorLink({ path }: { path: string }): ReactNode {
  return (
    <a className="actor-link" href={href('actor', { path })} title={path}>
      {readablePath(path)}
    </a>
  )
}
