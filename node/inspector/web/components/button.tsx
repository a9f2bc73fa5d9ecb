// A button that can ask for confirmation and reports the outcome of its action.
import { useState } from 'react'
import { Dialog } from './dialog.tsx'
import { toast } from './toasts.tsx'
import { useAction } from './action.ts'
import { t, translateMessage } from '../data/language.ts'
import type { ActionProps } from './action.ts'
import type { ReactNode } from 'react'

interface ButtonProps extends ActionProps {
  readonly onClick: () => unknown
  readonly primary?: boolean
  readonly danger?: boolean
  /** What will happen, shown in a dialog before the action runs. */
  readonly confirm?: string | undefined
  readonly children: ReactNode
}

export function Button({ onClick, primary, danger, confirm, children, ...options }: ButtonProps): ReactNode {
  const [isConfirming, setConfirming] = useState(false)
  const action = useAction(options)
  const close = (): void => setConfirming(false)
  const run = (): void => {
    close()
    void action.run(onClick, (error) => {
      const { message, hint = '' } = error as Error & { hint?: string }
      toast(`${translateMessage(message)}\n${translateMessage(hint)}`.trim(), 'bad')
    })
  }
  const variant = danger ? 'danger' : primary ? 'primary' : ''
  return (
    <>
      <button
        type="button"
        className={`button ${variant}`}
        {...action.buttonProps}
        onClick={confirm === undefined ? run : () => setConfirming(true)}
      >
        {children}
      </button>
      {isConfirming && (
        <Dialog title={t('Are you sure?')} onClose={close}>
          <p>{confirm}</p>
          <div className="row end">
            <button type="button" className="button" onClick={close}>
              {t('Go back')}
            </button>
            <button type="button" className={`button ${variant || 'primary'}`} onClick={run}>
              {children}
            </button>
          </div>
        </Dialog>
      )}
    </>
  )
}
