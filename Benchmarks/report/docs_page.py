"""Turns the medians of a run into the charts and tables between the markers of docs/evidence/benchmarks.md."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import bar_chart
import curve_chart
from comparison import milliseconds

# A contestant's "name" and its "figures".
Row = dict[str, Any]
Format = Callable[[float], str]


def count(value: float) -> str:
    return f"{value:,.0f}"


@dataclass(frozen=True)
class Chart:
    title: str
    note: str
    bars: dict[str, float]
    text: Format


@dataclass(frozen=True)
class Section:
    chart: Chart | None
    table: str


def markdown(cells: list[list[str]], names: int = 1) -> str:
    """The first row has the titles. The first `names` columns have names, and the others figures."""
    title, *rows = (f"| {' | '.join(row)} |" for row in cells)
    return "\n".join([title, "|" + "---|" * names + "--:|" * (len(cells[0]) - names), *rows])


def plain(result: dict[str, Any]) -> Section:
    """A subject without a chart, whose benchmark has written a "table" of cells and perhaps a "note"."""
    return Section(None, "\n\n".join(filter(None, [markdown(result["table"]), result.get("note")])))


def table(rows: list[Row], columns: Sequence[tuple[str, str, Format]]) -> str:
    """Each column has a title, the key of its figure, and a format."""
    lines = [["contestant", *(title for title, _, _ in columns)]]
    for row in rows:
        cells = [text(row["figures"][key]) if key in row["figures"] else "–" for _, key, text in columns]
        lines.append([row["name"], *cells])
    return markdown(lines)


def bars(rows: list[Row], key: str) -> dict[str, float]:
    return {row["name"]: row["figures"][key] for row in rows}


def with_unsynced(synced: list[Row], unsynced: list[Row]) -> list[Row]:
    """Both runs have the same contestants in the same order. The keys of the second get the prefix "unsynced_"."""
    return [
        row | {"figures": row["figures"] | {f"unsynced_{key}": value for key, value in other["figures"].items()}}
        for row, other in zip(synced, unsynced, strict=True)
    ]


def locks(rows: list[Row]) -> Section:
    rows = [row | {"name": row["name"].replace("own names, global pool", "Holdfast")} for row in rows]
    # The other contestants ask every node, so the chart leaves out the default, which asks only a quorum.
    alone = [row for row in rows if row["figures"]["clients"] == 1 and row["name"] != "Holdfast"]
    columns: list[tuple[str, str, Format]] = [
        ("clients", "clients", count),
        ("cycles/s", "cycles_per_s", count),
        ("acquire", "p50_us", milliseconds),
        ("cycles/s, unsynced", "unsynced_cycles_per_s", count),
        ("acquire, unsynced", "unsynced_p50_us", milliseconds),
    ]
    note = "five synced Redis nodes; more is better"
    chart = Chart("Locks taken and released a second by one client", note, bars(alone, "cycles_per_s"), count)
    return Section(chart, table(rows, columns))


def fairness(rows: list[Row]) -> Section:
    columns: list[tuple[str, str, Format]] = [
        ("between two holders", "hand_over_us", milliseconds),
        ("smallest share", "smallest_share", "{:.2f}".format),
        ("longest wait", "longest_wait_us", milliseconds),
        ("acquire, alone", "p50_us", milliseconds),
        ("cycles/s, own locks", "cycles_per_s", count),
    ]
    note = "eight processes want one lock; less is better"
    chart = Chart("Time between two holders", note, bars(rows, "hand_over_us"), milliseconds)
    return Section(chart, table(rows, columns))


def jobs(rows: list[Row]) -> Section:
    rows = [row | {"name": row["name"].replace("holdfast", "Holdfast")} for row in rows]
    rows.sort(key=lambda row: -row["figures"]["drain_per_s"])
    columns: list[tuple[str, str, Format]] = [
        ("run/s", "drain_per_s", count),
        ("enqueued/s", "enqueue_per_s", count),
        ("in bulk", "bulk_enqueue_per_s", count),
        ("idle pick-up", "pickup_p50_us", milliseconds),
        ("run/s, unsynced", "unsynced_drain_per_s", count),
    ]
    note = "jobs that do nothing, on a synced Redis; more is better"
    chart = Chart("Jobs run a second by one process", note, bars(rows, "drain_per_s"), count)
    return Section(chart, table(rows, columns))


def agents(rows: list[Row]) -> Section:
    columns: list[tuple[str, str, Format]] = [
        ("median step", "p50_us", milliseconds),
        ("first 24", "early_us", milliseconds),
        ("last 24", "late_us", milliseconds),
    ]
    note = "without the time of model and tool; less is better"
    return Section(Chart("A step of a durable agent", note, bars(rows, "p50_us"), milliseconds), table(rows, columns))


def capacity(docs: Path, result: dict[str, Any]) -> Section:
    """Writes a chart for each kind of work."""
    images: list[str] = []
    for work, curves in result["curves"].items():
        title, image = f"The p99 of {work} over their throughput", f"images/bench-capacity-{work}.svg"
        (docs / image).write_text(curve_chart.draw(title, f"{work} a second; further right is better", curves))
        images.append(f"![{title}](../{image})")
    return Section(None, "\n\n".join([markdown(result["table"], names=2), *images]))


def python(rows: list[Row]) -> Section:
    works = {"tools": "a turn with a tool call", "jobs": "a job", "locks": "a lock cycle"}
    lines = [["work", "contestant", "time", "speed"]]
    speeds: dict[str, float] = {}
    for work, title in works.items():
        group = [row for row in rows if row["work"] == work]
        for row in group:
            time, speed = milliseconds(row["figures"]["each_us"]), row["figures"]["speed"]
            shown = f"{speed:.{2 if speed >= 0.1 else 3}f}"
            lines.append([title if row is group[0] else "", row["name"], time, shown])
        if work != "tools":
            speeds[f"Holdfast, {title}, beside {group[0]['name']}"] = group[1]["figures"]["speed"]
    note = "speed as a multiple of the peer's; more is better"
    return Section(Chart("Holdfast from Python", note, speeds, "{:.1f} times".format), markdown(lines, names=2))


def replace(docs: Path, name: str, text: str) -> None:
    page = docs / "evidence/benchmarks.md"
    markers = re.compile(rf"(<!-- measured: {name} -->\n).*?(<!-- end -->)", re.DOTALL)
    new, found = markers.subn(lambda match: f"{match[1]}\n{text}\n\n{match[2]}", page.read_text())
    if found != 1:
        raise SystemExit(f"{page} must have the marker <!-- measured: {name} --> once")
    page.write_text(new)


def write(docs: Path, name: str, section: Section, method: str) -> None:
    """Replace the chart and the table of one subject. `method` is a sentence about the run."""
    text = f"{section.table}\n\n{method}"
    if chart := section.chart:
        image = f"images/bench-{name}.svg"
        (docs / image).write_text(bar_chart.draw(chart.title, chart.note, chart.bars, chart.text))
        text = f"![{chart.title}](../{image})\n\n{text}"
    replace(docs, name, text)
