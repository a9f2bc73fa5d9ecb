title: Keep a total
order: 140
onDeploy: true
text: |
  The object `memory` keeps values from one event to the next. It exists only inside your functions. A message is always text, and `Number(text)` turns it into a number.

  ## Example

  ```js
  function onMessage({ from }) {
    memory.count = (memory.count ?? 0) + 1
    tell(from, 'Message number ' + memory.count)
  }
  ```

  At first `memory.count` is missing, so `?? 0` starts it at 0. Unlike a variable, it is still there after the computer restarts.

  ## Your task

  When an avatar tells you a number, tell it the sum of all numbers so far. Keep the sum in `memory`, because the check restarts your avatar.
demo: |
  send('onMessage', { from: 'tutor', text: 'one' }); remembers('count', 1)
  restart()
  send('onMessage', { from: 'tutor', text: 'two' }); remembers('count', 2)
starter: |
  function onMessage({ from, text }) {

  }
hints:
  - >-
    `memory.sum = (memory.sum ?? 0) + Number(text)`
  - >-
    Then `tell(from, memory.sum)`.
scene: |
  let sum = 0
  for (const value of [random(1, 99), random(1, 99), random(1, 99)]) {
    const before = sum
    const total = (sum += value)
    const tells = (number) => ({ actions }) =>
      actions.some(([name, to, text]) => name === 'tell' && to === 'tutor' && text.match(/-?\d+(\.\d+)?/g)?.includes(number))
    if (before > 0) restart()
    send('onMessage', { from: 'tutor', text: String(value) })
    check(`tell("tutor", "… ${total} …")`, tells(String(total)))
      .when(tells(`${before}${value}`), '+ has joined two texts. Convert with Number(text).')
  }
solution: |
  function onMessage({ from, text }) {
    memory.sum = (memory.sum ?? 0) + Number(text)
    tell(from, memory.sum)
  }
mistakes:
  - feedback: 'Convert with Number'
    code: |
      function onMessage({ from, text }) { memory.sum = (memory.sum ?? 0) + text; tell(from, memory.sum) }
  - feedback: 'variables began again'
    code: |
      let sum = 0
      function onMessage({ from, text }) { sum += Number(text); tell(from, sum) }
