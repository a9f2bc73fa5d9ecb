title: Ignore old news
order: 220
text: |
  A message that was sent again can arrive after a newer one. Numbering the messages tells you which is the latest.

  ## Example

  ```js
  function onMessage({ text }) {
    const [player, points] = text.split(' ')
    if (Number(points) > (memory.record ?? 0)) {
      memory.record = Number(points)
      memory.champion = player
    }
  }
  ```

  `split(' ')` cuts `scout 10` into two texts. The champion changes only for a higher number, so the order in which the messages arrive does not matter.

  ## Your task

  Price reports look like `12 30`: report number 12, price 30. Keep the price of the report with the highest number in `memory.price`, also after a restart.
demo: |
  send('onMessage', { from: 'referee', text: 'scout 10' })
  send('onMessage', { from: 'referee', text: 'rover 9' }); remembers('champion', 'scout')
starter: |
  function onMessage({ text }) {
    const [number, price] = text.split(' ')
    memory.price = Number(price)
  }
hints:
  - >-
    Remember the highest report number too.
  - >-
    As text, `'9'` comes after `'10'`. Compare numbers.
scene: |
  const price = random(20, 60)
  const holds = (wanted) => ({ memory }) => String(memory.price) === String(wanted)
  function report(text, wanted) {
    send('onMessage', { from: 'market', text })
    return remembers('price', wanted, String(wanted))
  }
  report('9 15', 15)
  report('10 ' + price, price).when((seen) => holds(15)(seen) && Object.values(seen.memory).includes('9'), 'Compare the report numbers as numbers, not as text.')
  report('7 11', price).when(holds(11), 'Report 7 is older than report 10.')
  report('8 12', price).when(holds(12), 'Compare with the highest number, not with the previous one.')
  restart()
  report('6 13', price)
  report('11 14', 14)
solution: |
  function onMessage({ text }) {
    const [number, price] = text.split(' ').map(Number)
    if (number <= (memory.number ?? 0)) return
    memory.number = number
    memory.price = price
  }
mistakes:
  - feedback: 'not with the previous one'
    code: |
      function onMessage({ text }) { const [n, p] = text.split(' ').map(Number); if (n > (memory.n ?? 0)) memory.price = p; memory.n = n }
  - feedback: 'as numbers, not as text'
    code: |
      function onMessage({ text }) { const [n, p] = text.split(' '); if (n > (memory.n ?? '')) { memory.n = n; memory.price = Number(p) } }
  - feedback: 'variables began again'
    code: |
      let highest = 0
      function onMessage({ text }) { const [n, p] = text.split(' ').map(Number); if (n > highest) { highest = n; memory.price = p } }
