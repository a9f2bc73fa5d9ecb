// The lessons, an avatar's memory, and a reference of the script API.
import { Badge, Card, Facts, JsonView, Loaded, Stack, useCommand } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Grade, Lesson } from '../avatar/lessons.ts'

export function Lessons({ grades }: { grades: readonly Grade[] }): ReactNode {
  const lessons = useCommand<(Omit<Lesson, 'steps'> & { isPassed: boolean })[]>('academy lessons')
  return (
    <Card title="Lessons">
      <Loaded query={lessons}>
        {(rows) => (
          <Stack>
            {rows.map(({ id, title, task, hint, isPassed }) => (
              <div key={id}>
                <Badge tone={isPassed ? 'good' : 'neutral'}>{isPassed ? 'passed' : 'open'}</Badge>{' '}
                <strong>{title}.</strong> {task}
                {!isPassed && (
                  <>
                    <div className="muted mono">{hint}</div>
                    <em>{grades.find(({ lesson }) => lesson === id)?.feedback}</em>
                  </>
                )}
              </div>
            ))}
          </Stack>
        )}
      </Loaded>
    </Card>
  )
}

export function Memory({ name }: { name: string }): ReactNode {
  const avatar = useCommand<{ memory: unknown; inventory: string[] }>(
    'avatar show',
    { name },
    { refreshMs: 2_000 },
  )
  return (
    <Card title="Memory and inventory">
      <Loaded query={avatar}>{({ memory, inventory }) => <JsonView value={{ memory, inventory }} />}</Loaded>
    </Card>
  )
}

const reference = {
  Events:
    'onStart(), onEnter({ name }), onHear({ from, text }), onMessage({ from, text }), onTimer({ name }), onOffer({ from, gives, wants }), onReceive({ from, item })',
  State: 'memory, look(), inventory(), console.log(value)',
  Chat: 'say(text), tell(avatar, text)',
  Moving: 'go(place), travel(node)',
  Items:
    'take(item), drop(item), give(avatar, item), offer(avatar, item, wanted), accept(avatar), decline(avatar)',
  Timers: 'after(ms, name), every(ms, name), cancel(name)',
}

export function Reference(): ReactNode {
  return (
    <Card title="What your code can use">
      <Facts items={reference} />
    </Card>
  )
}
