// A modal dialog, open while it is rendered. It asks before it discards typed text.
import { useId, useLayoutEffect, useRef } from 'react'
import { hasTypedText, markTyped } from './typed-text.ts'
import { t } from '../data/language.ts'
import { historyGuards } from '../data/router.ts'
import type { PropsWithChildren, ReactNode } from 'react'

export function Dialog({
  title,
  onClose,
  children,
}: PropsWithChildren<{ title: string; onClose: () => void }>): ReactNode {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  const mayDiscard = (): boolean =>
    !hasTypedText(element.current) || confirm(t('Discard what you have typed?'))
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    const warn = (event: Event): void => {
      if (hasTypedText(dialog)) event.preventDefault()
    }
    addEventListener('beforeunload', warn)
    historyGuards.add(mayDiscard)
    return () => {
      historyGuards.delete(mayDiscard)
      removeEventListener('beforeunload', warn)
      // Closing returns the focus to the element that opened the dialog.
      dialog?.close()
    }
  }, [])
  const close = (): void => {
    if (mayDiscard()) onClose()
  }
  return (
    <dialog
      ref={element}
      aria-labelledby={id}
      onCancel={(event) => {
        if (event.target !== element.current) return
        event.preventDefault()
        close()
      }}
      // A browser closes the dialog at a repeated Escape, even if the event is cancelled.
      onClose={() => element.current?.showModal()}
      onInput={markTyped}
      onPaste={markTyped}
    >
      <div className="stack">
        <h2 id={id}>{title}</h2>
        {children}
      </div>
      <button type="button" className="icon-button" aria-label={t('Close')} onClick={close}>
        ×
      </button>
    </dialog>
  )
}
