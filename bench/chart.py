"""Draws the ratios of shuffles.py as the bar chart of the README."""

from __future__ import annotations

from typing import NamedTuple

WIDTH, LEFT, LONGEST, ROW = 760, 235, 330, 22


class Bar(NamedTuple):
    title: str
    ratio: float
    peer: str
    size: float  # of Sluice's output, relative to the peer's


def draw(bars: list[Bar], cores: int) -> str:
    unit, bottom = LONGEST / max(1, *(bar.ratio for bar in bars)), 34 + ROW * len(bars)
    equal = LEFT + round(unit)
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 25}" width="{WIDTH}" '
        'font-family="sans-serif" font-size="13">',
        "<title>Speed of Sluice relative to the fastest peer; the figures are from bench/RESULTS.md</title>",
        f'<rect width="{WIDTH}" height="{bottom + 25}" fill="#fff"/>',
        '<text x="10" y="20" font-weight="bold">Drawn shuffles: times as fast as the fastest peer, '
        f'on {cores} cores</text>',
    ]
    for i, bar in enumerate(sorted(bars, key=lambda bar: -bar.ratio)):
        top, length = 34 + ROW * i, round(unit * bar.ratio)
        lines.append(
            f'<text x="{LEFT - 10}" y="{top + 13}" text-anchor="end">{bar.title}</text>'
            f'<rect x="{LEFT}" y="{top}" width="{length}" height="{ROW - 5}" fill="{"#47a" if bar.ratio >= 1 else "#999"}"/>'
            f'<text x="{max(LEFT + length, equal) + 8}" y="{top + 13}">{bar.ratio:.2f} &#215; {bar.peer}'
            f'<tspan fill="#555">, {bar.size:.0%} of its size</tspan></text>')
    lines.append(f'<path d="M{equal} 30V{bottom}" stroke="#222" stroke-dasharray="3 3"/>'
                 f'<text x="{equal}" y="{bottom + 15}" text-anchor="middle" fill="#555">equal</text></svg>')
    return "\n".join(lines) + "\n"
