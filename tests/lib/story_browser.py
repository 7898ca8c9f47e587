"""Reads four reports in headless Chromium: story_browser.py OUT. The cause must stand in the first two screens, without
JavaScript, narrow and wide, light and dark. Leaves a picture of these screens beside each report."""
import sys
from pathlib import Path

from timeline_browser import Page

SCREEN_PX = 900
CAUSES = {
    "fork": ["/preprepare from 0 to", "another proposal", "on the wire where 3 are needed"],
    "bug-votes-not-durable": ["prepare of replica 2", "replica 2 is killed, and restarts", "signed two prepares"],
    "bug-view-change-said-once": ["cut: 1 ↔ 3", "view-change for view 1, once", "replica 3 sent one only to others"],
    "stuck": ["cut: 3 ↔ 0, 1, 2", "the /preprepare for sequence", "and sent it none", "no message for catching up (/"],
}
TEXT_ABOVE = """return [...document.querySelectorAll('.story li, .halt p:not(.replica)')]
    .filter(e => e.offsetHeight > 0 && e.getBoundingClientRect().bottom <= arguments[0]).map(e => e.textContent).join('|')"""


def check_cause(page: Page, run: Path, cause: list[str], width: int, scheme: str) -> None:
    page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})
    page.open(run, width, has_script=False)
    text = page.driver.execute_script(TEXT_ABOVE, 2 * SCREEN_PX)
    assert all(words in text for words in cause), (run, width, text)
    page.check_quiet()
    page.driver.execute_cdp_cmd(
        "Emulation.setDeviceMetricsOverride", {"width": width, "height": 2 * SCREEN_PX, "deviceScaleFactor": 1, "mobile": False})
    page.driver.save_screenshot(str(run / f"{width}-{scheme}.png"))


def check_time_link(page: Page, run: Path) -> None:
    page.open(run)
    link = page.driver.find_element("css selector", ".story a")
    link.click()
    page.wait(lambda: abs(page.moment() - float(link.text.split()[0])) < 0.001)
    for target in page.driver.find_elements("css selector", "nav a"):
        assert page.driver.find_element("css selector", target.get_dom_attribute("href") + " h2").text == target.text


def main() -> None:
    out = Path(sys.argv[1])
    page = Page()
    try:
        for name, cause in CAUSES.items():
            for width in (400, 1400):
                for scheme in ("light", "dark"):
                    check_cause(page, out / name / "latest", cause, width, scheme)
        check_time_link(page, out / "bug-view-change-said-once" / "latest")
    finally:
        page.driver.quit()


if __name__ == "__main__":
    main()
