// Navigation, connection state and the account controls.
import { Fragment } from 'react'
import logo from '../logo.svg'
import { Badge } from '../components/display.tsx'
import { href } from '../data/router.ts'
import { Icon, PageIcon } from './icon.tsx'
import { isConnected } from '../data/connection.ts'
import { Shortcuts } from './shortcuts.tsx'
import { signOut, useSession } from '../data/session.ts'
import { toast } from '../components/toasts.tsx'
import { toggleTheme } from '../data/theme.ts'
import { useStore } from '../data/store.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { PageEntry } from './pages.ts'
import type { ReactNode } from 'react'

export function Sidebar({
  pages,
  current,
}: {
  pages: readonly PageEntry[]
  current: string | undefined
}): ReactNode {
  const { caller, node } = useSession()
  const isLive = useStore(isConnected)
  const isSignedIn = caller.kind !== 'anonymous'
  const groups = Map.groupBy(pages, ({ group }) => group)
  groups.delete(undefined)
  return (
    <header className="sidebar">
      <button className="visually-hidden" onClick={() => document.querySelector('main')?.focus()}>
        Skip to content
      </button>
      <div className="brand">
        <img src={logo} alt="" width="26" height="26" />
        Troupe
        <Badge tone={isLive ? 'good' : 'warn'}>{isLive ? 'Live' : 'Offline'}</Badge>
      </div>
      <nav aria-label="Pages">
        {[...groups].map(([group, members]) => (
          <Fragment key={group}>
            <div className="nav-group">{group}</div>
            {members.map(({ id, title, icon }) => (
              <a
                key={id}
                href={href(id)}
                aria-current={id === current ? 'page' : undefined}
                ref={id === current ? reveal : undefined}
              >
                <PageIcon icon={icon} title={title} />
                {title}
              </a>
            ))}
          </Fragment>
        ))}
      </nav>
      <div className="account">
        <div>
          <strong title={caller.id}>{isSignedIn ? shownName(caller) : 'Guest'}</strong>
          {node && <small className="muted">on {node}</small>}
        </div>
        <Shortcuts pages={pages} />
        <button className="icon-button" aria-label="Switch theme" title="Switch theme" onClick={toggleTheme}>
          <Icon name="theme" />
        </button>
        {isSignedIn && (
          <button
            className="icon-button"
            aria-label="Sign out"
            title="Sign out"
            onClick={() =>
              void signOut().catch(() => toast('Cannot sign out: the node is unreachable', 'bad'))
            }
          >
            <Icon name="exit" />
          </button>
        )}
      </div>
    </header>
  )
}

/** The list scrolls when many apps run. `scrollIntoView` would also move the starting point of the Tab key. */
function reveal(link: HTMLAnchorElement | null): void {
  const list = link?.parentElement
  if (!link || !list) return
  const [inner, outer] = [link.getBoundingClientRect(), list.getBoundingClientRect()]
  list.scrollLeft += Math.max(0, inner.right - outer.right) + Math.min(0, inner.left - outer.left)
  list.scrollTop += Math.max(0, inner.bottom - outer.bottom) + Math.min(0, inner.top - outer.top)
}

/** The id of someone who signs in through a provider is usually a UUID. */
function shownName({ id, attributes = {} }: Caller): string {
  const name = attributes['name'] ?? attributes['userName'] ?? attributes['email']
  return id.startsWith('oidc:') && typeof name === 'string' ? name : id
}
