// A virtualized tree grid that subscribes only to the rows around the viewport.
import { memo, useEffect, useRef, useState } from 'react'
import { useVirtualizer } from '@tanstack/react-virtual'
import {
  Badge,
  Card,
  Empty,
  ErrorNotice,
  formatNumber,
  formatPercent,
  href,
  Loading,
  navigate,
  Notice,
  useUrlState,
} from '../../index.ts'
import { plural } from '../../data/format.ts'
import { StatusBadge } from '../status.tsx'
import { useFeed } from '../../data/queries.ts'
import { useThrottled } from '../../data/throttle.ts'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import type { ActorRow, ActorWindow } from '../../../actor-window.ts'
import type { KeyboardEvent, ReactNode } from 'react'

const rowHeight = 34
/** The subscription moves in steps of this many rows, and covers four steps. */
const step = 40
/** Sorting transfers every row above the viewport, and browsers limit the height of an element. */
const sortedRows = 1_000
const treeRows = 500_000
const headers = ['Actor', 'Definition', 'Status', 'Node · thread', 'Mailbox', 'Msg/s', 'Restarts', 'CPU']

export function ActorTree({
  filters,
  isFlat,
}: {
  filters: Record<string, string | boolean>
  isFlat: boolean
}): ReactNode {
  const scroller = useRef<HTMLDivElement>(null)
  const [offset, setOffset] = useState(0)
  const [active, setActive] = useState(0)
  const [collapsedText, setCollapsed] = useUrlState('collapsed')
  const collapsed = isFlat ? [] : collapsedText.split('\n').filter(Boolean)
  const query = useThrottled(JSON.stringify({ ...filters, collapsed, offset, limit: 4 * step }), 120)
  const { data, error } = useFeed<ActorWindow>('inspector actors', JSON.parse(query) as object)
  const count = Math.min(data?.total ?? 0, 'sort' in filters ? sortedRows : treeRows)
  const virtualizer = useVirtualizer({
    count,
    getScrollElement: () => scroller.current,
    estimateSize: () => rowHeight,
    overscan: 6,
    scrollPaddingEnd: rowHeight,
  })
  const items = virtualizer.getVirtualItems()
  const wantedOffset = Math.max(0, Math.floor((items[0]?.index ?? 0) / step) - 1) * step
  useEffect(() => setOffset(wantedOffset), [wantedOffset])
  useEffect(() => {
    setActive(0)
    scroller.current?.scrollTo(0, 0)
  }, [JSON.stringify(filters)])

  const rowAt = (index: number): ActorRow | undefined => data?.actors[index - data.offset]
  const isExpanded = (row: ActorRow): boolean | undefined =>
    isFlat || row.children === 0 ? undefined : !collapsed.includes(row.path)
  const toggle = ({ path }: ActorRow): void =>
    setCollapsed(
      (collapsed.includes(path) ? collapsed.filter((one) => one !== path) : [...collapsed, path]).join('\n'),
    )

  const onKeyDown = (event: KeyboardEvent): void => {
    const { key } = event
    const row = rowAt(active)
    const distance = { ArrowDown: 1, ArrowUp: -1, PageDown: 15, PageUp: -15, Home: -count, End: count }[key]
    if (distance !== undefined) {
      const index = Math.max(0, Math.min(count - 1, active + distance))
      setActive(index)
      virtualizer.scrollToIndex(index)
    } else if (row && key === 'Enter') navigate('actor', { path: row.path })
    else if (row && isExpanded(row) !== undefined && key === (isExpanded(row) ? 'ArrowLeft' : 'ArrowRight'))
      toggle(row)
    else return
    event.preventDefault()
  }

  return (
    <>
      <ErrorNotice error={error} />
      {data && data.incomplete.length > 0 && (
        <Notice tone="warn">
          Some actors are missing: no complete response from {data.incomplete.join(', ')}.
        </Notice>
      )}
      <Card flush>
        {!data && !error && <Loading />}
        {data?.total === 0 && (
          <Empty title="No actors found">
            Only actors in memory are listed here. Look for stored ones under Entities or Runs.
          </Empty>
        )}
        <div
          ref={scroller}
          hidden={count === 0}
          className="tree"
          role="treegrid"
          aria-label="Supervision tree"
          aria-rowcount={count + 1}
          tabIndex={0}
          onKeyDown={onKeyDown}
          aria-activedescendant={items.some(({ index }) => index === active) ? `actor-${active}` : undefined}
        >
          <div role="row" aria-rowindex={1} className="tree-row tree-header">
            {headers.map((title, index) => (
              <div key={title} role="columnheader" className={index > 3 ? 'numeric' : undefined}>
                {index === 0 && <span className="tree-toggle" />}
                {title}
              </div>
            ))}
          </div>
          <div role="rowgroup" className="tree-body" style={{ height: virtualizer.getTotalSize() }}>
            {items.map(({ index, start }) => {
              const row = rowAt(index)
              const depth = isFlat ? 0 : (row?.depth ?? 0)
              return (
                <div
                  key={index}
                  id={`actor-${index}`}
                  role="row"
                  className="tree-row"
                  style={{ top: start }}
                  aria-rowindex={index + 2}
                  aria-level={depth + 1}
                  aria-expanded={row && isExpanded(row)}
                  aria-selected={index === active}
                >
                  {row ? (
                    <StableCells
                      row={row}
                      depth={depth}
                      isExpanded={isExpanded(row)}
                      onToggle={() => toggle(row)}
                    />
                  ) : (
                    <div role="gridcell" className="muted">
                      <span className="tree-toggle" />…
                    </div>
                  )}
                </div>
              )
            })}
          </div>
        </div>
      </Card>
      {data && (
        <small className="muted">
          {count < data.total && `The first ${formatNumber(count)} of `}
          {plural(data.total, 'actor')}
        </small>
      )}
    </>
  )
}

/** Scrolling and deltas keep the identity of unchanged rows. Only a row with children uses `onToggle`. */
const StableCells = memo(Cells, (a, b) => a.row === b.row && a.depth === b.depth && b.row.children === 0)

function Cells({
  row,
  depth,
  isExpanded,
  onToggle,
}: {
  row: ActorRow
  depth: number
  isExpanded: boolean | undefined
  onToggle: () => void
}): ReactNode {
  const { path, waiting, restarts, rate, cpuShare } = row
  return (
    <>
      <div role="gridcell" style={{ paddingLeft: Math.min(depth, 10) * 18 }}>
        {isExpanded === undefined ? (
          <span className="tree-toggle" />
        ) : (
          <button
            className="tree-toggle disclosure"
            tabIndex={-1}
            aria-label={`Children of ${path}`}
            aria-expanded={isExpanded}
            onClick={onToggle}
          />
        )}
        <a href={href('actor', { path })} title={path} tabIndex={-1}>
          {depth === 0 ? readablePath(path) : path.slice(path.lastIndexOf('/') + 1)}
        </a>
      </div>
      <div role="gridcell" className="muted">
        {row.definition}
      </div>
      <div role="gridcell">
        <StatusBadge status={row.status} />
      </div>
      <div role="gridcell">
        {row.node} <span className="muted">· {row.thread}</span>
      </div>
      <div role="gridcell" className="numeric">
        {waiting >= 10 ? <Badge tone="warn">{formatNumber(waiting)}</Badge> : waiting}
      </div>
      <div role="gridcell" className="numeric">
        {rate === null ? '–' : formatNumber(rate)}
      </div>
      <div role="gridcell" className="numeric" title={row.lastFault?.message}>
        {restarts > 0 ? <Badge tone="bad">{formatNumber(restarts)}</Badge> : 0}
      </div>
      <div role="gridcell" className="numeric">
        {cpuShare === null ? '–' : formatPercent(cpuShare)}
      </div>
    </>
  )
}
