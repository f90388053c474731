"""Headless Chromium that can reach only 127.0.0.1. `tools/setup --ci` installs what it needs, for
Debian's /usr/bin/python3."""

import base64
import os

from selenium import webdriver  # type: ignore
from selenium.webdriver.chrome.service import Service  # type: ignore

DESKTOP = (1200, 900)
PHONE = (360, 740)

ARGUMENTS = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
             "--disable-lcd-text", "--hide-scrollbars"]


class Browser:
    def __init__(self) -> None:
        options = webdriver.ChromeOptions()
        # Chromium's sandbox refuses to run as root.
        for argument in ARGUMENTS + ["--no-sandbox"] * (os.geteuid() == 0):
            options.add_argument(argument)
        options.ignore_local_proxy_environment_variables()
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)
        self.resize(DESKTOP)

    def close(self) -> None:
        self.driver.quit()

    def resize(self, size: tuple[int, int]) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": size == PHONE})

    def text(self, selector: str) -> str:
        """The visible text of all matching elements, read at one moment."""
        return str(self.driver.execute_script(
            "return [...document.querySelectorAll(arguments[0])]"
            ".filter((one) => one.checkVisibility())"
            ".map((one) => one.innerText ?? one.textContent).join('\\n')", selector))

    def count(self, selector: str) -> int:
        return int(self.driver.execute_script(
            "return document.querySelectorAll(arguments[0]).length", selector))

    def errors(self) -> list[str]:
        """Those since the last call, including violations of the content security policy."""
        return [one["message"] for one in self.driver.get_log("browser") if one["level"] == "SEVERE"]

    def screenshot(self, down_to: str = "body") -> bytes:
        """A PNG of the page from its top to a little below this element."""
        width, height = self.driver.execute_script(
            "const box = document.querySelector(arguments[0]).getBoundingClientRect();"
            "return [innerWidth, Math.ceil(scrollY + box.bottom) + 11]", down_to)
        clip = {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
        shot = self.driver.execute_cdp_cmd("Page.captureScreenshot",
                                           {"clip": clip, "captureBeyondViewport": True})
        return base64.b64decode(shot["data"])
