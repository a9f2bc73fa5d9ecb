// Global keyboard shortcuts and the dialog that lists them.
import { useEffect, useEffectEvent, useRef, useState } from 'react'
import { Dialog } from '../components/dialog.tsx'
import { Facts } from '../components/display.tsx'
import { Icon } from './icon.tsx'
import { navigate } from '../data/router.ts'
import { t } from '../data/language.ts'
import type { PageEntry } from './pages.ts'
import type { ReactNode } from 'react'

export function Shortcuts({ pages }: { pages: readonly PageEntry[] }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  const lastKey = useRef('')
  const onKeyDown = useEffectEvent((event: KeyboardEvent) => {
    const isTyping = (event.target as Element).closest('input, textarea, select, dialog, [contenteditable]')
    if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return
    const page = pages.find(({ shortcut }) => lastKey.current === 'g' && shortcut === event.key)
    lastKey.current = event.key
    if (page !== undefined) navigate(page.id)
    else if (event.key === '?') setOpen(true)
    else if (event.key === '/') document.querySelector<HTMLElement>('main input')?.focus()
    else return
    event.preventDefault()
  })
  useEffect(() => {
    addEventListener('keydown', onKeyDown)
    return () => removeEventListener('keydown', onKeyDown)
  }, [])
  const items: Record<string, ReactNode> = { [t('Search')]: <kbd>/</kbd> }
  for (const { title, shortcut } of pages)
    items[title] = shortcut && (
      <>
        <kbd>g</kbd> <kbd>{shortcut}</kbd>
      </>
    )
  return (
    <>
      <button
        className="icon-button"
        aria-label={t('Keyboard shortcuts')}
        title={t('Keyboard shortcuts')}
        onClick={() => setOpen(true)}
      >
        <Icon name="keyboard" />
      </button>
      {isOpen && (
        <Dialog title={t('Keyboard shortcuts')} onClose={() => setOpen(false)}>
          <Facts items={items} />
        </Dialog>
      )}
    </>
  )
}
