title: Answer a message
order: 130
text: |
  `tell(name, text)` sends a message to one avatar, even on another computer. It arrives in that avatar's `onMessage`. Messages are the only way for avatars to work together.

  ## Example

  ```js
  function onMessage({ from, text }) {
    if (text === 'where') tell(from, look().location)
  }
  ```

  `from` is the sender's name, so `tell(from, …)` answers whoever asked. Other messages get no answer.

  ## Your task

  When a message is `ping`, tell its sender exactly `pong`. Answer nothing else: two avatars that answer everything never stop.
demo: |
  send('onMessage', { from: 'scout', text: 'where' }); did(['tell', 'scout', 'plaza'])
  send('onMessage', { from: 'scout', text: 'thanks' }); did()
starter: |
  function onMessage({ from, text }) {

  }
hints:
  - >-
    `from` is the sender's name.
  - >-
    Compare with `text === 'ping'`.
scene: |
  const from = 'friend' + random(1, 99)
  send('onMessage', { from, text: 'ping' })
  did(['tell', from, 'pong'])
    .when(({ said, actions }) => said.includes('pong') && actions.length === 0, 'Use tell(from, …), since the sender may be far away.')
    .when(({ actions }) => actions[0][1] === 'pong', 'The receiver comes first: tell(from, …).')
  send('onMessage', { from, text: 'pong' })
  did().when(({ code }) => /if\s*\(\s*text\s*=[^=]/.test(code), 'A single = changes text: compare with ===.')
  for (const text of [pick('hello', 'thanks', 'where'), 'shopping', 'ping pong']) {
    send('onMessage', { from, text }); did().or('Answer only if the whole text is "ping".')
  }
  send('onMessage', { from: 'scout', text: 'ping' }); did(['tell', 'scout', 'pong'])
solution: |
  function onMessage({ from, text }) {
    if (text === 'ping') tell(from, 'pong')
  }
mistakes:
  - feedback: 'compare with ==='
    code: |
      function onMessage({ from, text }) { if (text = 'ping') tell(from, 'pong') }
  - feedback: 'Use tell(from'
    code: |
      function onMessage() { say('pong') }
  - feedback: 'expected no action'
    code: |
      function onMessage({ from }) { tell(from, 'pong') }
  - feedback: 'the whole text'
    code: |
      function onMessage({ from, text }) { if (text !== 'pong') tell(from, 'pong') }
  - feedback: 'the whole text'
    code: |
      function onMessage({ from, text }) { if (text.includes('ping')) tell(from, 'pong') }
