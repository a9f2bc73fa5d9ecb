// Loading, empty and error states.
import { t, translateMessage } from '../data/language.ts'
import type { PropsWithChildren, ReactNode } from 'react'
import type { Result } from '../data/queries.ts'
import type { Toned } from './display.tsx'

export function Loading(): ReactNode {
  return (
    <div className="empty" role="status" data-loading>
      <span className="spinner" />
      {t('Loading…')}
    </div>
  )
}

export function Empty({ title, children }: PropsWithChildren<{ title: ReactNode }>): ReactNode {
  return (
    <div className="empty">
      <strong>{title}</strong>
      <div>{children}</div>
    </div>
  )
}

export function Notice({ tone = 'info', children }: PropsWithChildren<Toned>): ReactNode {
  return <div className={`notice tone-${tone}`}>{children}</div>
}

export function Warnings({ texts }: { texts: readonly string[] | undefined }): ReactNode {
  return texts?.map((text) => (
    <Notice key={text} tone="warn">
      {text}
    </Notice>
  ))
}

/** Shows a fault's message, hint and code. Renders nothing without an error. */
export function ErrorNotice({ error }: { error: unknown }): ReactNode {
  if (error === undefined || error === null) return null
  const { message, hint, code } = (typeof error === 'string' ? { message: error } : error) as Partial<
    Record<string, string>
  >
  return (
    <div className="notice tone-bad" role="alert">
      <strong>{translateMessage(message ?? '')}</strong>
      <div>
        {translateMessage(hint ?? '')} {code !== undefined && <code>{code}</code>}
      </div>
    </div>
  )
}

/** Renders a query's data once it is there, with its error if the last request failed. */
export function Loaded<T>({
  query: { data, error },
  children,
}: {
  query: Result<T>
  children: (data: T) => ReactNode
}): ReactNode {
  if (data === undefined && error === undefined) return <Loading />
  return (
    <>
      <ErrorNotice error={error} />
      {data !== undefined && children(data)}
    </>
  )
}
