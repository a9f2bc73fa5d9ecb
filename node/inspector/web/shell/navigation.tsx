// The links to the pages, in groups that fold.
import { href } from '../data/router.ts'
import { PageIcon } from './icon.tsx'
import { t } from '../data/language.ts'
import type { PageEntry } from './pages.ts'
import type { ReactNode } from 'react'

const operatorGroups = new Set(['Monitor', 'Operate', 'Access'])
/** With more links of apps, their groups start folded too, so that the list fits a laptop's screen. */
const unfoldedAppLinks = 8

export function Navigation({
  pages,
  current,
}: {
  pages: readonly PageEntry[]
  current: string | undefined
}): ReactNode {
  const listed = pages.filter(({ group }) => group !== undefined)
  const isCrowded = listed.filter(({ group = '' }) => !operatorGroups.has(group)).length > unfoldedAppLinks
  const hasHome = pages.some(({ isHome }) => isHome === true)
  const link = ({ id, title, icon }: PageEntry): ReactNode => (
    <a
      key={id}
      href={href(id)}
      aria-current={id === current ? 'page' : undefined}
      ref={id === current ? reveal : undefined}
    >
      <PageIcon icon={icon} title={title} />
      {t(title)}
    </a>
  )
  return (
    <nav aria-label={t('Pages')}>
      {Array.from(
        Map.groupBy(listed, ({ group = '' }) => group),
        ([group, members]) => {
          if (members.length === 1) return members.map(link)
          const startsFolded = isCrowded || (hasHome && operatorGroups.has(group))
          return (
            <details key={group} open={!startsFolded || members.some(({ id }) => id === current)}>
              <summary
                className="nav-group"
                onClick={({ currentTarget }) =>
                  requestAnimationFrame(() => reveal(currentTarget.parentElement))
                }
              >
                {t(group)}
              </summary>
              <div>{members.map(link)}</div>
            </details>
          )
        },
      )}
    </nav>
  )
}

/** The list scrolls when many apps run. `scrollIntoView` would also move the starting point of the Tab key. */
function reveal(item: HTMLElement | null): void {
  const list = item?.closest('nav')
  if (!item || !list) return
  const [inner, outer] = [item.getBoundingClientRect(), list.getBoundingClientRect()]
  list.scrollLeft += Math.min(Math.max(0, inner.right - outer.right), inner.left - outer.left)
  list.scrollTop += Math.min(Math.max(0, inner.bottom - outer.bottom), inner.top - outer.top)
}
