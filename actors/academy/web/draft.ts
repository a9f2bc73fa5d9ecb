// Saves what a learner types on the server, and keeps it in this tab until the server has it.
import { useEffect, useRef, useState } from 'react'
import { call, t, translateMessage, useSession } from 'troupe/inspector'

const saveAfterMs = 700

export interface Draft {
  /** Null until there is an edit. */
  readonly code: string | null
  readonly status: string
  readonly edit: (code: string) => void
}

/**
 * @param commands both take `input`; `load` returns `code`, and `save` takes it. None may change while mounted.
 * @param stored the draft that is shown until there is an edit
 */
export function useDraft(
  commands: { load: string; save: string },
  input: object,
  stored: string | null,
): Draft {
  const key = JSON.stringify([useSession().caller.id, commands.save, input])
  const baseKey = `${key} base`
  /** Any other text on the server is from another window. */
  const shown = useRef(new Set<string | null>([null])).current
  const [code, setCode] = useState(() => sessionStorage.getItem(key))
  const [status, setStatus] = useState('')
  const isSaving = useRef(false)

  useEffect(() => {
    const save = async (): Promise<void> => {
      const unsaved = sessionStorage.getItem(key)
      if (unsaved === null || isSaving.current) return
      isSaving.current = true
      try {
        const { code: current } = await call<{ code: string | null }>(commands.load, { ...input })
        const isKnown =
          shown.has(current) || current === unsaved || current === sessionStorage.getItem(baseKey)
        if (
          !isKnown &&
          !confirm(t('This code was changed in another window. Replace that version with this one?'))
        ) {
          sessionStorage.removeItem(key)
          setCode(current)
          return setStatus(t('Loaded the other version'))
        }
        await call(commands.save, { ...input, code: unsaved })
        sessionStorage.setItem(baseKey, unsaved)
        if (sessionStorage.getItem(key) !== unsaved) return
        sessionStorage.removeItem(key)
        setStatus(t('Saved'))
      } catch (error) {
        setStatus(t('Not saved: {reason}', { reason: translateMessage((error as Error).message) }))
      } finally {
        isSaving.current = false
      }
    }
    const warn = (event: Event): void => {
      if (sessionStorage.getItem(key) !== null) event.preventDefault()
    }
    const timer = setInterval(() => void save(), saveAfterMs)
    addEventListener('beforeunload', warn)
    return () => {
      clearInterval(timer)
      removeEventListener('beforeunload', warn)
      void save()
    }
  }, [key])

  const edit = (text: string): void => {
    if (sessionStorage.getItem(key) === null) sessionStorage.setItem(baseKey, code ?? stored ?? '')
    shown.add(code ?? stored).add(text)
    sessionStorage.setItem(key, text)
    setCode(text)
    setStatus(t('Saving…'))
  }
  return { code, status, edit }
}
