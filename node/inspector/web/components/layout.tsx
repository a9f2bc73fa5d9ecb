// Page structure: pages, cards, grids, rows and stacks.
import { useEffect } from 'react'
import type { PropsWithChildren, ReactNode } from 'react'

export function Page({
  title,
  description,
  actions,
  children,
}: PropsWithChildren<{ title: string; description?: ReactNode; actions?: ReactNode }>): ReactNode {
  useEffect(() => {
    document.title = `${title} · Troupe`
  }, [title])
  return (
    <div className="page">
      <div className="page-header">
        <div>
          <h1>{title}</h1>
          <div className="muted">{description}</div>
        </div>
        <Row>{actions}</Row>
      </div>
      {children}
    </div>
  )
}

/** `flush` removes the padding, for tables and graphs. */
export function Card({
  title,
  actions,
  flush,
  children,
}: PropsWithChildren<{ title?: ReactNode; actions?: ReactNode; flush?: boolean }>): ReactNode {
  return (
    <section className="card">
      {(title ?? actions) !== undefined && (
        <div className="card-header">
          {title !== undefined && <h2>{title}</h2>}
          <Row>{actions}</Row>
        </div>
      )}
      <div className={flush ? 'card-flush' : 'card-body stack'}>{children}</div>
    </section>
  )
}

/** As many columns of at least `min` pixels as fit. */
export function Grid({ min = 380, children }: PropsWithChildren<{ min?: number }>): ReactNode {
  return (
    <div
      className="grid"
      style={{ gridTemplateColumns: `repeat(auto-fit, minmax(min(${min}px, 100%), 1fr))` }}
    >
      {children}
    </div>
  )
}

export function Row({ children }: PropsWithChildren): ReactNode {
  return <div className="row">{children}</div>
}

export function Stack({ children }: PropsWithChildren): ReactNode {
  return <div className="stack">{children}</div>
}
