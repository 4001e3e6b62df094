/* global document, Dygraph, fetch, location, URLSearchParams, window */

/** @typedef {import("../../../core/operations").Graph} Graph */

const COLORS =
  "#0969da #bc4c00 #1a7f37 #8250df #cf222e #1b7c83 #9a6700 #bf3989 #57606a #0a3069".split(" ");
const UNITS = { Bps: "B/s", percent: " %", s: " s", short: "" };
const POINTS = 120;
const NUMBER = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** @type {(id: string) => HTMLElement} */
const byId = (id) => document.getElementById(id);

/** @type {(tag: string, properties: object, ...children: (Node | string)[]) => HTMLElement} */
function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** @type {(path: string) => Promise<any>} */
async function get(path) {
  const answer = await fetch(path, { cache: "no-store" });
  if (!answer.ok) throw new Error(`HTTP ${answer.status}`);
  return answer.json();
}

/** @type {() => Promise<void>} */
async function showAlerts() {
  const { data } = await get("../api/v1/alerts");
  const items = data.alerts
    .filter(({ labels, state }) => state === "firing" && labels.severity !== "none")
    .sort((a, b) => a.labels.severity.localeCompare(b.labels.severity))
    .map(({ annotations, labels: { alertname, severity } }) =>
      element(
        "li",
        { className: severity },
        element("a", { href: `#${alertname}` }, alertname),
        ` (${severity}): ${annotations.summary}`,
      ),
    );
  byId("alerts").replaceChildren(...(items.length > 0 ? items : [element("li", {}, "No alerts")]));
}

/**
 * Adds a graph to the page, and returns what draws it.
 * @type {(graph: Graph) => () => Promise<void>}
 */
function addGraph({ by, query, title, unit }) {
  const [plot, legend] = ["plot", "legend"].map((className) => element("div", { className }));
  byId("graphs").append(element("section", {}, element("h2", {}, title), plot, legend));
  const format = (value) => NUMBER.format(value) + UNITS[unit];
  let drawn;
  return async () => {
    const step = (3600 * byId("hours").value) / POINTS;
    const end = Math.floor(Date.now() / 1000);
    const start = end - step * POINTS;
    const { result } = (
      await get(`../api/v1/query_range?${new URLSearchParams({ query, start, end, step })}`)
    ).data;
    const lines = result.map(({ values }) => new Map(values));
    const rows = Array.from({ length: POINTS + 1 }, (_, i) => start + i * step).map((time) => [
      new Date(1000 * time),
      ...lines.map((line) => (line.has(time) ? Number(line.get(time)) : null)),
    ]);
    const describe = (row) =>
      legend.replaceChildren(
        ...result.map(({ metric }, i) => {
          const value = rows[row][i + 1];
          return element(
            "span",
            { style: `color: ${COLORS[i % COLORS.length]}` },
            `${metric[by]} ${value === null ? "" : format(value)}`,
          );
        }),
      );
    drawn?.destroy();
    drawn = null;
    if (result.length === 0) return legend.replaceChildren("No data yet");
    describe(POINTS);
    drawn = new Dygraph(plot, rows, {
      labels: rows[0].map((_, i) => String(i)),
      axes: { y: { axisLabelFormatter: format } },
      colors: COLORS,
      gridLineColor: "#d0d7de",
      strokeWidth: 1.5,
      valueRange: [0, unit === "percent" ? 105 : null],
      showLabelsOnHighlight: false,
      highlightCallback: (_event, _x, _points, row) => describe(row),
      unhighlightCallback: () => describe(POINTS),
    });
  };
}

/** @type {(error: Error) => void} */
function showError({ message }) {
  byId("alerts").replaceChildren(
    element("li", { className: "critical" }, `This page is out of date: ${message}`),
  );
}

/** @type {() => void} */
function showRemedy() {
  const wanted = byId(location.hash.slice(1));
  if (!wanted) return;
  byId("help").open = true;
  wanted.scrollIntoView();
}

/** @type {() => Promise<void>} */
async function main() {
  const { alerts, graphs, name } = await get("cloud.json");
  document.title = document.querySelector("h1").textContent = `OpenStack ${name}`;
  for (const { cause, name: id, remedy } of alerts) {
    const parts = `${cause} ${remedy}`
      .split("`")
      .map((text, i) => (i % 2 ? element("code", {}, text) : text));
    byId("remedies").append(element("dt", { id }, id), element("dd", {}, ...parts));
  }
  const draws = graphs.map(addGraph);
  const refresh = () =>
    showAlerts()
      .then(() => Promise.all(draws.map((draw) => draw())))
      .catch(showError);
  byId("hours").addEventListener("change", refresh);
  window.addEventListener("hashchange", showRemedy);
  setInterval(refresh, 30_000);
  await refresh();
  showRemedy();
}

main().catch(showError);
