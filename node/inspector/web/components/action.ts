// The state that buttons and forms share: permission, progress and what follows an action.
import { useRef, useState } from 'react'
import type { MouseEvent } from 'react'
import { refreshAll } from '../data/queries.ts'
import { toast } from './toasts.tsx'
import { useSession } from '../data/session.ts'

export interface ActionProps {
  /** The role without which the action is disabled. */
  readonly requires?: string | undefined
  /** Shown when the action has succeeded. */
  readonly success?: string | undefined
  readonly disabled?: boolean | undefined
}

interface Action {
  readonly buttonProps: {
    disabled: boolean
    title: string | undefined
    'aria-disabled': boolean
    onClickCapture(this: void, event: MouseEvent): void
  }
  run(action: () => unknown, onError: (error: unknown) => void): Promise<void>
}

export function useAction({ requires = 'public', success, disabled = false }: ActionProps): Action {
  const [isBusy, setBusy] = useState(false)
  const isRequest = useRef(false)
  const isAllowed = useSession().can(requires)
  return {
    // A busy button is not `disabled`, because it would lose the focus.
    buttonProps: {
      disabled: disabled || !isAllowed,
      title: isAllowed ? undefined : `Needs the role "${requires}"`,
      'aria-disabled': isBusy,
      // A request may be answered before the second click of a double click.
      onClickCapture(event) {
        if (event.detail < 2 || !isRequest.current) return
        event.preventDefault()
        event.stopPropagation()
      },
    },
    async run(action, onError) {
      if (isBusy) return
      try {
        const result = action()
        isRequest.current = result instanceof Promise
        if (result instanceof Promise) {
          setBusy(true)
          await result.finally(refreshAll)
        }
        if (success !== undefined) toast(success)
      } catch (error) {
        onError(error)
      } finally {
        setBusy(false)
      }
    },
  }
}
