"""Renders a terminal session as an animated SVG, at reading speed. Without animation, it shows the whole session."""
import html

from terminal import COLUMNS

CHARACTER_WIDTH = 8.4
LINE_HEIGHT = 19
MARGIN = 16
KEY_SECONDS = 0.035
FINAL_SECONDS = 8
BACKGROUND = "#0d1117"
OUTPUT_COLORS = {"+  ": "#7ee787", "-  ": "#ffa198", "waiting for approval": "#e3b341"}


def render_text(text: str, column: int, row: int, color: str) -> str:
    position = f'x="{MARGIN + column * CHARACTER_WIDTH:.1f}" y="{MARGIN + row * LINE_HEIGHT + 14}"'
    return f'<text {position} textLength="{len(text) * CHARACTER_WIDTH:.1f}" fill="{color}">{html.escape(text)}</text>'


def render(commands: list[list[str]]) -> str:
    texts: list[str] = []
    # Each stop is a time, the cursor's column and row, and the number of steps to the next stop. A cover hides all that follows the cursor.
    stops: list[tuple[float, int, int, int]] = []
    now, row = 0.0, 0
    for typed, *output in commands:
        start = typed.index("$ ") + 2
        keys = len(typed) - start
        texts += [render_text(typed[:start], 0, row, "#79c0ff"), render_text(typed[start:], start, row, "#ffffff")]
        stops += [(now, start, row, 1), (now + 0.9, start, row, keys), (now + 0.9 + keys * KEY_SECONDS, len(typed), row, 1)]
        now = stops[-1][0] + 0.4
        row += 1
        for line in output:
            color = next((color for prefix, color in OUTPUT_COLORS.items() if line.lstrip(" |").startswith(prefix)), "#b1bac4")
            for offset in range(0, len(line) or 1, COLUMNS):
                texts.append(render_text(line[offset:offset + COLUMNS], 0, row, color))
                row += 1
            stops.append((now, 0, row, 1))
            now += 3 if "waiting for approval" in line else 0.05
    duration = now + FINAL_SECONDS
    stops.append((duration, 0, row, 1))
    width, height = round(COLUMNS * CHARACTER_WIDTH) + 2 * MARGIN, row * LINE_HEIGHT + 2 * MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}">',
        "<style>",
        "text{font:14px ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace;white-space:pre}",
        f"path{{transform:translateY({height}px)}}",
        f"@media(prefers-reduced-motion:no-preference){{path{{animation:type {duration:.1f}s infinite}}}}",
        "@keyframes type{",
        *(f"{at / duration:.2%}{{transform:translate({x * CHARACTER_WIDTH:.1f}px,{y * LINE_HEIGHT}px);animation-timing-function:steps({steps})}}"
          for at, x, y, steps in stops),
        "}</style>",
        f'<rect width="100%" height="100%" fill="{BACKGROUND}"/>',
        *texts,
        f'<path d="M{MARGIN} {MARGIN}H{width}V{height}H-{width}V{MARGIN + LINE_HEIGHT}H{MARGIN}z" fill="{BACKGROUND}"/>',
        "</svg>\n",
    ])
