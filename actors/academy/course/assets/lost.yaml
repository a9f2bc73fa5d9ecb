title: Send it again
order: 200
text: |
  A message can get lost, and the sender cannot tell. The only cure is to send it again until an answer confirms it.

  ## Example

  ```js
  function onStart() {
    every(1000, 'knock')
  }

  function onTimer() {
    tell('porter', 'knock')
  }

  function onMessage({ from }) {
    if (from === 'porter') cancel('knock')
  }
  ```

  The first knock comes after a second. The timer survives a crash, and stops only when the porter answers. To test two things at once, join them with `&&`.

  ## Your task

  When you start, tell `bank` the text `pay 5` at once. Repeat it every 2 seconds, also after a restart, until `bank` itself answers `paid`. Other avatars cannot confirm it.
demo: |
  wait(1000); did(['tell', 'porter', 'knock'])
  restart()
  wait(1000); did(['tell', 'porter', 'knock'])
  send('onMessage', { from: 'porter', text: 'come in' })
  wait(3000); did()
starter: |
  function onStart() {
    tell('bank', 'pay 5')
  }
hints:
  - >-
    Start `every(2000, 'retry')` after the first message.
  - >-
    Cancel the timer in `onMessage`, if `from` and `text` are right.
scene: |
  const pay = ['tell', 'bank', 'pay 5']
  const hasNoTimer = ({ timers }) => timers.length === 0
  did(pay)
  wait(2000); did(pay).when((seen) => hasNoTimer(seen) && seen.actions.length === 0, 'The first message was lost. Send it again from a timer.')
  restart()
  wait(2000); did(pay).when(hasNoTimer, 'That was lost too, and no timer is running now.')
  send('onMessage', { from: 'joker', text: 'paid' })
  wait(2000); did(pay).when(({ actions }) => actions.length === 0, 'Only the bank can confirm a payment.')
  send('onMessage', { from: 'bank', text: 'busy' })
  wait(2000); did(pay).when(({ actions }) => actions.length === 0, 'Only the answer "paid" confirms it.')
  send('onMessage', { from: 'bank', text: 'paid' })
  wait(6000); did().or('The bank has confirmed it, so send no more.')
  restart()
  wait(6000); did().or('The restart made your avatar forget the confirmation. Cancel the timer, or keep the answer in memory.')
solution: |
  function onStart() {
    tell('bank', 'pay 5')
    every(2000, 'retry')
  }

  function onTimer() {
    tell('bank', 'pay 5')
  }

  function onMessage({ from, text }) {
    if (from === 'bank' && text === 'paid') cancel('retry')
  }
mistakes:
  - feedback: 'The first message was lost'
    code: |
      function onStart() { tell('bank', 'pay 5') }
  - feedback: 'forget the confirmation'
    code: |
      let done = false
      function onStart() { tell('bank', 'pay 5'); every(2000, 'again') }
      function onTimer() { if (!done) tell('bank', 'pay 5') }
      function onMessage({ from, text }) { if (from === 'bank' && text === 'paid') done = true }
