"""Uses the timeline of three reports in headless Chromium: timeline_browser.py LONG LARGE LOGGED, which are run directories.

LONG is a simulation of bug-votes-not-durable, whose record has gaps; LARGE has 100 replicas; LOGGED has logs, and MARKUP in
its requests."""
import json
import re
import shutil
import sys
from pathlib import Path
from typing import Any

from selenium.webdriver import ActionChains, Chrome, ChromeOptions, Keys
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.support.wait import WebDriverWait

MARKUP = "</script><img src=x onerror=alert(1)>"
PATIENCE_S = 120


class Page:
    """Selenium's annotations are incomplete, so its objects are Any."""

    def __init__(self) -> None:
        make_options: Any = ChromeOptions
        options = make_options()
        for argument in ("headless", "no-sandbox", "disable-gpu", "disable-background-networking", "disable-dev-shm-usage"):
            options.add_argument(argument)
        self.driver: Any = Chrome(service=Service(shutil.which("chromedriver") or ""), options=options)

    def open(self, run: Path, width: int = 1400, has_script: bool = True) -> None:
        self.driver.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": not has_script})
        self.driver.execute_cdp_cmd(
            "Emulation.setDeviceMetricsOverride", {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": False})
        self.driver.get((run / "report.html").resolve().as_uri())
        if has_script:
            self.wait(lambda: self.find(".controls").is_displayed())

    def wait(self, condition: Any) -> None:
        make_wait: Any = WebDriverWait
        make_wait(self.driver, PATIENCE_S, 0.05).until(lambda _: condition())

    def find_all(self, selector: str) -> list[Any]:
        return list(self.driver.find_elements("css selector", f"#timeline {selector}"))

    def find(self, selector: str) -> Any:
        return self.find_all(selector)[0]

    def text(self, selector: str) -> str:
        return str(self.find(selector).get_property("textContent"))

    def labels(self) -> list[str]:
        return list(self.driver.execute_script("return [...document.querySelectorAll('.rows g text')].map(t => t.textContent)"))

    def moment(self) -> float:
        return float(self.find("[name=moment]").get_property("value"))

    def type(self, name: str, text: str) -> None:
        self.find(f"[name={name}]").send_keys(Keys.CONTROL, "a", Keys.NULL, text, Keys.ENTER)

    def row(self, label: str) -> Any:
        return self.find_all(".rows details")[next(i for i, text in enumerate(self.labels()) if label in text)]

    def check_quiet(self) -> None:
        """Nothing on the console, which also has breaches of the content security policy; no sideways scrolling."""
        assert self.driver.get_log("browser") == []
        assert self.driver.execute_script("return document.documentElement.scrollWidth <= document.documentElement.clientWidth")


def check_without_script(page: Page, run: Path) -> None:
    page.open(run, 400, has_script=False)
    assert page.find(".plot").is_displayed() and not page.find(".controls").is_displayed()
    assert "replica 2 restarts" in page.labels()
    row = page.row("changed pre-prepare")
    row.find_element("css selector", "summary").click()
    assert re.search(r"\nsequence: \d+\ndigest: ", row.text), row.text
    page.check_quiet()


def check_moments(page: Page, run: Path) -> None:
    page.open(run)
    first = page.labels()
    end_s = json.loads((run / "result.json").read_text())["duration_ns"] / 1e9
    gap = max(json.loads((run / "timeline.json").read_text())["gaps"], key=lambda gap: int(gap[1] - gap[0]))
    actions: Any = ActionChains
    page.driver.execute_script("arguments[0].scrollIntoView()", page.find(".lanes"))
    actions(page.driver).move_to_element(page.find(".plot")).click().perform()
    assert abs(page.moment() - end_s / 2) < end_s / 100
    page.type("moment", f"{(gap[0] + gap[1]) / 2e9}")
    assert f"Messages from {gap[0] / 1e9:.4f} s to {gap[1] / 1e9:.4f} s were not kept" in page.text(".caption")
    page.type("moment", "0,51 s")  # while the replica is down
    assert "replica 2 is killed" in page.labels() and page.find_all(".rows .now") and page.find_all(".rows .is-down")
    count = len(page.labels())
    page.find("[name=earlier]").click()
    assert len(page.labels()) > count
    page.type("moment", "soon")
    assert "Expected a number" in page.text(".caption")
    page.find("[name=reset]").click()
    assert page.labels() == first
    page.find(".events summary").click()
    page.find_all(".events a")[1].click()
    assert "replica 2 is killed" in page.labels() and "around" in page.text(".caption")
    page.check_quiet()


def check_sequences(page: Page, run: Path) -> None:
    page.open(run, 400)
    number = json.loads((run / "result.json").read_text())["first"]["sequence"] - 20
    page.type("sequence", str(number))
    labels = page.labels()
    assert all(f" s{number} " in label for label in labels) and len(labels) >= 9, labels
    row = page.row("commit")
    row.find_element("css selector", "summary").send_keys(Keys.ENTER)
    assert f"sequence: {number}\n" in row.text and "delivered at" in row.text, row.text
    page.check_quiet()
    page.type("sequence", "18446744073709551614")
    assert re.search(r"18446744073709551614: no message of it was kept. Nearest: \d+\.", page.text(".caption"))
    assert page.labels() == []


def check_keyboard(page: Page, run: Path) -> None:
    page.open(run)
    page.find("[name=moment]").send_keys(Keys.SHIFT, Keys.TAB)
    lanes = page.driver.switch_to.active_element
    assert lanes.get_attribute("role") == "slider"
    lanes.send_keys(Keys.HOME, Keys.ARROW_RIGHT)
    step = page.moment()
    lanes.send_keys("+", Keys.ARROW_RIGHT)
    assert step > 0 and abs(page.moment() - 1.5 * step) < 0.001
    lanes.send_keys(Keys.PAGE_DOWN)
    assert "the attack begins" in page.labels() and abs(page.moment() - 0.5) < 0.01
    lanes.send_keys(Keys.ESCAPE)
    assert "decided the verdict" in page.text(".caption")
    page.check_quiet()


def check_large(page: Page, run: Path) -> None:
    page.open(run, 400)
    number = re.findall(r"\d+", page.text(".caption"))[0]
    page.type("sequence", number)
    assert len(page.labels()) >= 50
    page.check_quiet()


def check_logs(page: Page, run: Path) -> None:
    page.open(run, 400)
    row = page.row("preprepare")
    row.find_element("css selector", "summary").click()
    assert MARKUP in row.text
    page.type("sequence", "3")
    page.row("execute").find_element("css selector", "summary").click()
    page.wait(lambda: "Committed value: 3 " in page.text(".logs"))
    early = page.text(".logs")
    assert MARKUP in early and not page.find_all("img") and not page.find_all("script")
    page.find(".pan").send_keys(Keys.END)
    assert page.text(".logs") != early and "Committed value: 1 " not in page.text(".logs")
    links = [str(link.get_dom_attribute("href")) for link in page.find_all(".logs a")]
    assert len(links) == 4 and all((run / link).is_file() for link in links), links
    page.check_quiet()


def main() -> None:
    long, large, logged = map(Path, sys.argv[1:])
    page = Page()
    try:
        for check in (check_without_script, check_moments, check_sequences, check_keyboard):
            check(page, long)
        check_large(page, large)
        check_logs(page, logged)
    finally:
        page.driver.quit()


if __name__ == "__main__":
    main()
