"""The tests' mouse on a page that moves, as the console does whenever a table gains a row."""

import urllib.parse

from weirtest import equal, skip
from weirtest.browser import CHROMIUM, MISSING, browsing

PAGE = """<script>const clicked = [];</script>
<button id=other style="display: none" onclick="clicked.push(id)">other</button>
<button id=wanted style="display: block" onclick="clicked.push(id)">wanted</button>"""


def test_click_on_a_moving_page():
    if not CHROMIUM:
        return skip("the mouse", MISSING)
    with browsing() as browser:
        page = browser.page()
        mouse = page.mouse
        for moment in ("mousePressed", "mouseReleased"):

            def moving(kind, x, y, moment=moment):
                if kind == moment:
                    page.value("other.style.display = 'block'")
                mouse(kind, x, y)

            page.mouse = moving
            page.go("data:text/html," + urllib.parse.quote(PAGE))
            page.click("#wanted")
            equal(f"a move before {moment} leaves one click, on the right button", page.value("clicked"), ["wanted"])
