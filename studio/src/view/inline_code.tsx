/** Renders text between backticks as code. No other markup is interpreted. */

export function InlineCode({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part))}</>;
}
