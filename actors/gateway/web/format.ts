// Formats amounts that are often far below a cent.
const dollars = new Intl.NumberFormat('en-US', {
  style: 'currency',
  currency: 'USD',
  maximumFractionDigits: 6,
})

export function formatUsd(amount: number): string {
  return dollars.format(amount)
}
