// Tabs whose selection is kept in the URL.
import { useId } from 'react'
import { useUrlState } from '../data/router.ts'
import type { KeyboardEvent, ReactNode } from 'react'

interface Tab {
  readonly id: string
  readonly title: ReactNode
  readonly content: ReactNode
}

export function Tabs({ tabs, param = 'tab' }: { tabs: readonly Tab[]; param?: string }): ReactNode {
  const [wanted, select] = useUrlState(param, tabs[0]?.id)
  const prefix = useId()
  const selected = Math.max(
    0,
    tabs.findIndex(({ id }) => id === wanted),
  )
  const onKeyDown = (event: KeyboardEvent): void => {
    const target = { ArrowLeft: selected - 1, ArrowRight: selected + 1, Home: 0, End: -1 }[event.key]
    if (target === undefined) return
    event.preventDefault()
    const button = [...event.currentTarget.querySelectorAll('button')].at(target % tabs.length)
    button?.focus()
    button?.click()
  }
  return (
    <div className="stack">
      <div className="tabs" role="tablist" onKeyDown={onKeyDown}>
        {tabs.map(({ id, title }, index) => (
          <button
            key={id}
            id={`${prefix}${index}`}
            type="button"
            role="tab"
            aria-selected={index === selected}
            tabIndex={index === selected ? 0 : -1}
            onClick={() => select(id)}
          >
            {title}
          </button>
        ))}
      </div>
      <div
        key={tabs[selected]?.id}
        className="stack"
        role="tabpanel"
        aria-labelledby={`${prefix}${selected}`}
      >
        {tabs[selected]?.content}
      </div>
    </div>
  )
}
