/** The elements of Pacemaker's configuration. */

export type Attributes = Readonly<Record<string, string | number>>;

interface Operation {
  readonly name: string;
  readonly interval: string;
  readonly timeout: string;
  readonly role?: string;
  readonly onFail?: "ignore";
}

export function primitive(
  id: string,
  agent: Attributes,
  parameters: Attributes,
  operations: readonly Operation[],
  options: {
    readonly indent?: string;
    readonly meta?: Attributes;
  } = {},
): string {
  const { indent = "  " } = options;
  const instance = Object.keys(parameters).length
    ? `${indent}  <instance_attributes id="${id}-parameters">
${nvpairs(`${id}-parameters`, parameters, `${indent}    `)}
${indent}  </instance_attributes>\n`
    : "";
  const own = options.meta ? `${meta(id, options.meta, `${indent}  `)}\n` : "";
  const ops = operations
    .map((op) => {
      const role = op.role ? ` role="${op.role}"` : "";
      const onFail = op.onFail ? ` on-fail="${op.onFail}"` : "";
      return `${indent}    <op id="${id}-${op.name}-${(op.role ?? op.interval).toLowerCase()}" name="${op.name}" interval="${op.interval}" timeout="${op.timeout}"${role}${onFail}/>`;
    })
    .join("\n");
  return `${indent}<primitive id="${id}" ${attributes(agent)}>
${own}${instance}${indent}  <operations>
${ops}
${indent}  </operations>
${indent}</primitive>`;
}

export function meta(id: string, values: Attributes, indent: string): string {
  return `${indent}<meta_attributes id="${id}-meta">
${nvpairs(`${id}-meta`, values, `${indent}  `)}
${indent}</meta_attributes>`;
}

export function nvpairs(id: string, values: Attributes, indent: string): string {
  return Object.entries(values)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([name, value]) =>
        `${indent}<nvpair id="${id}-${name}" name="${name}" value="${escapeXml(value)}"/>`,
    )
    .join("\n");
}

export function attributes(values: Attributes): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}="${escapeXml(value)}"`)
    .join(" ");
}

export function section(name: string, content: readonly string[]): string {
  return `<${name}>\n${content.join("\n")}\n</${name}>\n`;
}

function escapeXml(value: string | number): string {
  return String(value).replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);
}
