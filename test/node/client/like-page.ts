// A page with an optimistic like, whose watch gets its values at chosen moments between React's own tasks.
import { createElement, startTransition, useOptimistic } from 'react'
import { createRoot } from 'react-dom/client'
import { useRead } from '../../../node/client/react/index.ts'

const { port1, port2 } = new MessageChannel()
port1.start()

async function passTasks(count) {
  for (let passed = 0; passed < count; passed++)
    await new Promise((resolve) => {
      port1.addEventListener('message', resolve, { once: true })
      port2.postMessage(null)
    })
}

// As on a slow device, React uses up its time slice and yields in the middle of a transition's render.
let nowMs = performance.now()
performance.now = () => ++nowMs

/** The texts that the button shows, if the like's snapshot arrives `tasks` tasks after an unrelated change. */
export async function like(tasks) {
  const [snapshot, subscribed] = [Promise.withResolvers(), Promise.withResolvers()]
  const watch = {
    state: { status: 'live', value: false },
    subscribe: (listener) => (subscribed.resolve(listener), () => {}),
    caughtUp: () => snapshot.promise,
    close() {},
  }
  const client = { untyped: { watchRead: () => watch } }
  function Button({ value, caughtUp }) {
    const [isLiked, showAs] = useOptimistic(value)
    const onClick = () =>
      startTransition(async () => {
        showAs(true)
        await caughtUp()
      })
    return createElement('button', { onClick }, isLiked ? 'liked' : 'not liked')
  }
  const element = document.body.appendChild(document.createElement('div'))
  const rowsAbove = Array.from({ length: 10 }, () => createElement('hr'))
  const Page = () => createElement('main', {}, ...rowsAbove, createElement(Button, useRead(client, 'like')))
  createRoot(element).render(createElement(Page))
  const listener = await subscribed.promise
  const receive = (value) => listener((watch.state = { status: 'live', value }))

  const texts = []
  new MutationObserver(() => texts.push(element.textContent)).observe(element, {
    subtree: true,
    childList: true,
    characterData: true,
  })
  element.querySelector('button').click()
  await passTasks(50)
  receive(false)
  await passTasks(tasks)
  receive(true)
  snapshot.resolve()
  await passTasks(50)
  return texts
}
