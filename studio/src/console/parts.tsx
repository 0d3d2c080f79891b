/** Small components that several tabs share. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Callout, Dialog, EmptyState, Icon } from "../ui";
import { NOT_RESPONDING } from "./api";
import { count } from "./format";
import { link } from "./route";

export const PAGE_SIZE = 50;

/** Shows an error. The console's own banner reports a cluster that does not respond. */
export function LoadError({ error }: { error: string | null }) {
  if (!error || error === NOT_RESPONDING) return null;
  return (
    <Callout tone="bad" role="alert">
      {error}
    </Callout>
  );
}

export function NoMetadata({ hasRunningBroker }: { hasRunningBroker: boolean }) {
  if (!hasRunningBroker) {
    return (
      <EmptyState title="All nodes are down">
        Start them on the <a href={link("brokers")}>Brokers</a> tab.
      </EmptyState>
    );
  }
  return (
    <EmptyState title="Topics are unknown">
      The console reads them from a controller, and none is running. The running brokers still serve their partitions.
    </EmptyState>
  );
}

/** The head of a table. A name that ends with `#` is a numeric column. */
export function Columns({ names }: { names: string[] }) {
  return (
    <thead>
      <tr>
        {names.map((name) => (
          <th key={name} scope="col" class={name.endsWith("#") ? "numeric" : undefined}>
            {name.replace(/#$/, "")}
          </th>
        ))}
      </tr>
    </thead>
  );
}

interface PagerProps {
  /** The plural name of the items. */
  items: string;
  total: number;
  skip: number;
  size?: number;
  onSkip: (skip: number) => void;
}

/** The buttons to page through a list, if it has more than one page. */
export function Pager({ items, total, skip, size = PAGE_SIZE, onSkip }: PagerProps) {
  // The list may have become shorter.
  useEffect(() => {
    if (skip > 0 && skip >= total) onSkip(0);
  });
  if (total <= size) return null;
  return (
    <div class="row console-pager">
      <span class="quiet">
        {count(skip + 1)}–{count(Math.min(total, skip + size))} of {count(total)} {items}
      </span>
      <span class="button-group">
        <button type="button" aria-label={`Previous ${items}`} disabled={!skip} onClick={() => onSkip(skip - size)}>
          <Icon name="back" />
        </button>
        <button
          type="button"
          aria-label={`Next ${items}`}
          disabled={skip + size >= total}
          onClick={() => onSkip(skip + size)}
        >
          <Icon name="next" />
        </button>
      </span>
    </div>
  );
}

interface TitleProps {
  /** The label and target of the link to the list. */
  parent: [string, string];
  name: string;
  children?: ComponentChildren;
}

/** The heading of a topic or group. It takes the focus, because the link that opened it is gone. */
export function DetailTitle({ parent: [label, href], name, children }: TitleProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  return (
    <div class="row console-title">
      <a href={href}>{label}</a>
      <Icon name="next" />
      <h2 ref={heading} tabIndex={-1}>
        {name}
      </h2>
      {children}
    </div>
  );
}

interface FormDialogProps {
  title: string;
  /** The label of the submit button. */
  action: string;
  isDestructive?: boolean;
  /** Carries out the action. If it throws, the dialog stays open and shows the error. */
  onSubmit: (fields: FormData) => Promise<unknown>;
  onClose: () => void;
  children: ComponentChildren;
}

export function FormDialog({ title, action, isDestructive, onSubmit, onClose, children }: FormDialogProps) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<string | null>(null);
  const submit = async (form: HTMLFormElement) => {
    setBusy(true);
    setError(null);
    try {
      await onSubmit(new FormData(form));
      onClose();
    } catch (error) {
      setError((error as Error).message);
      setBusy(false);
    }
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <form
        class="stack"
        aria-busy={isBusy}
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) submit(event.currentTarget);
        }}
      >
        {children}
        {error && (
          <Callout tone="bad" role="alert">
            {error}
          </Callout>
        )}
        <div class="row">
          <span class="spacer" />
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class={isDestructive ? "danger" : "primary"}>
            {isBusy ? `${action}…` : action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
