# SPDX-License-Identifier: MIT
"""The guide's figures are readable in a light and a dark browser, and in librsvg, which desktop viewers use."""
import base64
import subprocess
from pathlib import Path

import pytest
from browser import Page

FIGURES = sorted((Path(__file__).parents[3] / "man/guide").glob("*.svg"))
each_figure = pytest.mark.parametrize("figure", FIGURES, ids=lambda figure: figure.name)

# Returns the shares of the opaque pixels of the image that are dark and that are light.
SHARES = """
const image = document.images[0], width = image.naturalWidth, height = image.naturalHeight;
const context = new OffscreenCanvas(width, height).getContext("2d");
context.drawImage(image, 0, 0);
const pixels = context.getImageData(0, 0, width, height).data;
let dark = 0, light = 0;
for (let i = 0; i < pixels.length; i += 4) {
    const brightness = (pixels[i] + pixels[i + 1] + pixels[i + 2]) / 3, opaque = pixels[i + 3] === 255;
    dark += opaque && brightness < 100;
    light += opaque && brightness > 155;
}
return {dark: dark / (width * height), light: light / (width * height)};
"""


def assert_readable(page: Page, png: bytes, paper: str) -> None:
    page.driver.get("data:text/html,<img src='data:image/png;base64," + base64.b64encode(png).decode() + "'>")
    shares = page.js(SHARES)
    assert shares.pop(paper) > 0.8
    (ink,) = shares.values()
    assert ink > 0.005


@each_figure
def test_librsvg_draws_dark_on_light(page: Page, figure: Path) -> None:
    assert_readable(page, subprocess.check_output(["rsvg-convert", str(figure)]), "light")


@each_figure
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_browser_follows_its_color_scheme(page: Page, figure: Path, scheme: str) -> None:
    page.color_scheme(scheme)
    page.driver.get(figure.as_uri())
    page.resize(*page.js("const e = document.documentElement; return [e.width.baseVal.value, e.height.baseVal.value]"))
    assert_readable(page, page.driver.get_screenshot_as_png(), scheme)
