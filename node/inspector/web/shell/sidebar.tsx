// Navigation, connection state and the account controls.
import logo from '../logo.svg'
import { Badge } from '../components/display.tsx'
import { Icon } from './icon.tsx'
import { isConnected } from '../data/connection.ts'
import { Shortcuts } from './shortcuts.tsx'
import { signOut, useSession } from '../data/session.ts'
import { toast } from '../components/toasts.tsx'
import { toggleTheme } from '../data/theme.ts'
import { useStore } from '../data/store.ts'
import { LanguageSwitch } from './language-switch.tsx'
import { Navigation } from './navigation.tsx'
import { t } from '../data/language.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { PageEntry } from './pages.ts'
import type { ReactNode } from 'react'

export function Sidebar({
  pages,
  current,
  hasLanguages,
}: {
  hasLanguages: boolean
  pages: readonly PageEntry[]
  current: string | undefined
}): ReactNode {
  const { caller, node } = useSession()
  const isLive = useStore(isConnected)
  const isSignedIn = caller.kind !== 'anonymous'
  return (
    <header className="sidebar">
      <button className="visually-hidden" onClick={() => document.querySelector('main')?.focus()}>
        {t('Skip to content')}
      </button>
      <div className="brand">
        <img src={logo} alt="" width="26" height="26" />
        Troupe
        <Badge tone={isLive ? 'good' : 'warn'}>{isLive ? t('Live') : t('Offline')}</Badge>
      </div>
      <Navigation pages={pages} current={current} />
      {hasLanguages && <LanguageSwitch />}
      <div className="account">
        <div>
          <strong title={caller.id}>{isSignedIn ? shownName(caller) : t('Guest')}</strong>
          {node && <small className="muted">{t('on {node}', { node })}</small>}
        </div>
        <Shortcuts pages={pages} />
        <button
          className="icon-button"
          aria-label={t('Switch theme')}
          title={t('Switch theme')}
          onClick={toggleTheme}
        >
          <Icon name="theme" />
        </button>
        {isSignedIn && (
          <button
            className="icon-button"
            aria-label={t('Sign out')}
            title={t('Sign out')}
            onClick={() =>
              void signOut().catch(() => toast(t('Cannot sign out: the node is unreachable'), 'bad'))
            }
          >
            <Icon name="exit" />
          </button>
        )}
      </div>
    </header>
  )
}

/** The id of someone who signs in through a provider is usually a UUID. */
function shownName({ id, attributes = {} }: Caller): string {
  const name = attributes['name'] ?? attributes['userName'] ?? attributes['email']
  return typeof name === 'string' ? name : id
}
