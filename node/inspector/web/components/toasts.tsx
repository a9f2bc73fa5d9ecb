// Brief notifications of an action's outcome.
import { useEffect, useRef } from 'react'
import { Store, useStore } from '../data/store.ts'
import type { ReactNode } from 'react'
import type { Tone } from './display.tsx'

const toasts = new Store<readonly { id: number; text: string; tone: Tone }[]>([])
let lastId = 0

export function toast(text: string, tone: Tone = 'good'): void {
  const id = ++lastId
  toasts.set([...toasts.get().slice(-3), { id, text, tone }])
  setTimeout(() => toasts.set(toasts.get().filter((one) => one.id !== id)), tone === 'bad' ? 15_000 : 5_000)
}

export function Toasts(): ReactNode {
  const shown = useStore(toasts)
  const list = useRef<HTMLDivElement>(null)
  // Only what is opened after a modal dialog lies above it.
  useEffect(() => {
    list.current?.togglePopover(false)
    if (shown.length > 0) list.current?.togglePopover(true)
  }, [shown])
  return (
    <div ref={list} className="toasts" popover="manual" aria-live="polite">
      {shown.map(({ id, text, tone }) => (
        <div key={id} className={`notice tone-${tone}`}>
          {text}
        </div>
      ))}
    </div>
  )
}
