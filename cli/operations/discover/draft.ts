import { Document, isCollection, isMap, isNode, isScalar, visit } from "yaml";
import { NAMESPACE } from "../../../components/util/paths";

/** A stack file that is put together option by option. Paths are such as `hosts.0.bmc`. */
export class Draft {
  /** What the operator has to fill in or confirm, by option. */
  readonly open = new Map<string, string>();
  private readonly document = new Document({ config: {} });

  set(option: string, value: unknown, comment?: string): void {
    const [block, ...rest] = option.split(".");
    const path = [
      "config",
      `${NAMESPACE}:${block!}`,
      ...rest.map((part) => (/^\d+$/.test(part) ? Number(part) : part)),
    ];
    this.document.setIn(path, this.document.createNode(value, { aliasDuplicateObjects: false }));
    const parent = this.document.getIn(path.slice(0, -1));
    if (comment === undefined || !isMap(parent)) return;
    const pair = parent.items.find(({ key }) => String(key) === path.at(-1))!;
    pair.key = Object.assign(this.document.createNode(path.at(-1)), {
      commentBefore: comment.replace(/[^\P{Cc}\n]/gu, " ").replace(/^/gm, " "),
    });
  }

  /** A guess, or with null a gap. */
  ask(option: string, value: unknown, question: string): void {
    this.set(option, value, `${value === null ? "FILL IN" : "CHECK"}: ${question}`);
    this.open.set(option.replace(/\.(\d+)/g, "[$1]"), question.split("\n")[0]!);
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
    return this.document.toString({ flowCollectionPadding: false, lineWidth: 0 });
  }
}
