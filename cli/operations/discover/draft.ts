import { Document, isCollection, isNode, isScalar, type Pair, visit } from "yaml";
import { NAMESPACE } from "../../../components/util/paths";
import { printable } from "../../../components/util/text";
import { CHECK, FILL_IN } from "../../project/marks";

/** Stands for the example with this number until the document is text. The library can't put a comment below an empty key. */
const EXAMPLE = /^( *)(\S.*:) EXAMPLE-(\d+)$/gm;

/** A stack file that is put together option by option. Paths are such as `hosts.0.bmc`. */
export class Draft {
  /** What the operator has to fill in or confirm. */
  readonly open: [option: string, question: string][] = [];
  private readonly document = new Document({ config: {} });
  private readonly examples: string[] = [];

  set(option: string, value: unknown, comment?: string): void {
    const node = this.document.createNode(value, { aliasDuplicateObjects: false });
    this.document.setIn(pathOf(option), node);
    if (comment !== undefined) this.comment(option, comment);
  }

  /** A guess, or with null a gap. */
  ask(option: string, value: unknown, question: string): void {
    this.set(option, value);
    this.mark(option, value === null ? FILL_IN : CHECK, question);
  }

  /** A gap with an example below it, which becomes its value without the `#`. */
  askLike(option: string, example: string, question: string): void {
    this.set(option, `EXAMPLE-${this.examples.push(example) - 1}`);
    this.mark(option, FILL_IN, question);
  }

  /** A value, or a gap if there is none. */
  take(option: string, value: unknown, question: string): void {
    if (value === undefined) this.ask(option, null, question);
    else this.set(option, value);
  }

  /** A question about an option that is set already. */
  doubt(option: string, question: string): void {
    this.mark(option, CHECK, question);
  }

  private mark(option: string, kind: string, question: string): void {
    this.comment(option, `${kind}: ${question}`);
    this.open.push([option.replace(/\.(\d+)/g, "[$1]"), question.split("\n")[0]!]);
  }

  private comment(option: string, text: string): void {
    const path = pathOf(option);
    const { items } = this.document.getIn(path.slice(0, -1)) as { items: Pair[] };
    const pair = items.find(({ key }) => String(key) === path.at(-1))!;
    const earlier = isNode(pair.key) && pair.key.commentBefore ? [pair.key.commentBefore] : [];
    const lines = text.split("\n").map((line) => ` ${printable(line)}`);
    pair.key = Object.assign(this.document.createNode(path.at(-1)), {
      commentBefore: [...earlier, ...lines].join("\n"),
    });
  }

  toString(): string {
    const isWords = (node: unknown): boolean =>
      isScalar(node) || (isCollection(node) && node.items.every(isScalar));
    visit(this.document, {
      Seq(_, list) {
        list.flow = isWords(list) && String(list).length < 80;
      },
      Map(_, map) {
        map.flow =
          String(map).length < 120 &&
          map.items.every(
            ({ key, value }) => isWords(value) && !(isNode(key) && key.commentBefore),
          );
      },
    });
    return this.document
      .toString({ flowCollectionPadding: false, lineWidth: 0, nullStr: "" })
      .replace(
        EXAMPLE,
        (_, indent: string, key: string, i: string) =>
          `${indent}${key}\n${indent}  # ${this.examples[Number(i)]!}`,
      );
  }
}

function pathOf(option: string): (string | number)[] {
  const [block, ...rest] = option.split(".");
  return [
    "config",
    `${NAMESPACE}:${block!}`,
    ...rest.map((part) => (/^\d+$/.test(part) ? Number(part) : part)),
  ];
}
