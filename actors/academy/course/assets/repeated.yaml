title: Count it once
order: 210
text: |
  Now you are the bank. If your answer is lost, the customer sends the payment again, and you must not count it twice. Each payment therefore has an ID: `a7 5` means payment `a7`, 5 credits.

  ## Example

  ```js
  function onMessage({ from }) {
    memory.voters ??= []
    if (!memory.voters.includes(from)) memory.voters.push(from)
    tell(from, 'votes: ' + memory.voters.length)
  }
  ```

  This counts each voter once, however often the vote arrives. `!` means "not". The answer is outside the `if`, so a repeated vote gets one too.

  ## Your task

  Add each payment to the number `memory.balance` once, even if your avatar restarts in between. It starts at 0. Answer every message, also a repeated one, with `paid` and the ID, as in `paid a7`.
demo: |
  send('onMessage', { from: 'scout', text: 'yes' })
  restart()
  send('onMessage', { from: 'scout', text: 'yes' }); did(['tell', 'scout', 'votes: 1'])
starter: |
  function onMessage({ from, text }) {
    const [id, amount] = text.split(' ')
    memory.balance = (memory.balance ?? 0) + Number(amount)
    tell(from, 'paid ' + id)
  }
hints:
  - >-
    Keep the IDs that you have seen in a list in `memory`.
  - >-
    Only the adding belongs inside the `if`.
scene: |
  const amount = random(2, 50)
  const pay = (id) => send('onMessage', { from: 'customer', text: id + ' ' + amount })
  const counted = (times) => ({ memory }) => memory.balance === times * amount
  pay('a7'); remembers('balance', amount).when(({ memory }) => typeof memory.balance === 'string', 'That is text. Convert the amount with Number.')
  did(['tell', 'customer', 'paid a7'])
  restart()
  pay('a7'); remembers('balance', amount).when(counted(2), 'The same payment was counted twice.')
  did(['tell', 'customer', 'paid a7']).when(({ actions }) => actions.length === 0, 'Your first answer was lost, so answer again.')
  pay('a8'); remembers('balance', 2 * amount).when(counted(1), 'A new ID is a new payment.')
  pay('a7'); remembers('balance', 2 * amount).when(counted(3), 'An older payment can come again too. Remember every ID.')
solution: |
  function onMessage({ from, text }) {
    const [id, amount] = text.split(' ')
    memory.seen ??= []
    if (!memory.seen.includes(id)) {
      memory.seen.push(id)
      memory.balance = (memory.balance ?? 0) + Number(amount)
    }
    tell(from, 'paid ' + id)
  }
mistakes:
  - feedback: 'Remember every ID'
    code: |
      function onMessage({ from, text }) {
        const [id, amount] = text.split(' ')
        if (memory.last !== id) memory.balance = (memory.balance ?? 0) + Number(amount)
        memory.last = id
        tell(from, 'paid ' + id)
      }
  - feedback: 'so answer again'
    code: |
      function onMessage({ from, text }) {
        const [id, amount] = text.split(' ')
        if (memory[id]) return
        memory[id] = true
        memory.balance = (memory.balance ?? 0) + Number(amount)
        tell(from, 'paid ' + id)
      }
  - feedback: 'counted twice'
    code: |
      const seen = []
      function onMessage({ from, text }) {
        const [id, amount] = text.split(' ')
        if (!seen.includes(id)) memory.balance = (memory.balance ?? 0) + Number(amount)
        seen.push(id)
        tell(from, 'paid ' + id)
      }
