# SPDX-License-Identifier: MIT
"""Chromium, driven by Selenium."""
import os
import re
import shutil
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from harness import BUILD, WAIT_S, request, until

AXE = Path(os.environ.get("DTSS_AXE", BUILD / "tools/node/node_modules/axe-core/axe.min.js"))
# A live update can replace or cover an element between two commands.
TRANSIENT = (exceptions.StaleElementReferenceException, exceptions.NoSuchElementException,
             exceptions.ElementClickInterceptedException, exceptions.ElementNotInteractableException)


def require(found, name):
    """Returns found. Without it the test is skipped, or fails in CI."""
    if not found:
        (pytest.fail if os.environ.get("CI") else pytest.skip)(f"needs {name}; run make deps-web")
    return found


def start_browser():
    options = webdriver.ChromeOptions()
    options.binary_location = require(shutil.which("chromium"), "chromium")
    for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                 "disable-component-update", "disable-sync", "disable-dev-shm-usage", "no-proxy-server", "lang=en-US",
                 # Names under .test reach loopback, but the browser treats them as remote. No other name resolves.
                 "host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"):
        options.add_argument("--" + flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")  # Chromium does not start as root otherwise.
    options.accept_insecure_certs = True  # The TLS tests make their own certificates.
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    service = Service(require(shutil.which("chromedriver"), "chromium-driver"))
    driver = webdriver.Chrome(service=service, options=options)
    driver.set_script_timeout(WAIT_S)
    driver.set_page_load_timeout(WAIT_S)
    return driver


class Page:
    """The current tab. Methods that look for something wait until it is there. Selectors are CSS."""

    def __init__(self, driver):
        self.driver = driver
        # The API reports a task without a result, and a group that is not a run, as 404.
        self.allowed = [r"/result\?first=1 - .* status of 404", r"/runs/[^/ ]+ - .* status of 404"]
        self.errors = []
        self.home = driver.current_window_handle
        self.new_tab()

    def new_tab(self):
        """Opens a light tab of 1440 by 900 pixels, switches to it and returns its handle."""
        self.driver.switch_to.new_window("tab")
        self.resize(1440, 900)
        self.color_scheme("light")
        return self.driver.current_window_handle

    def switch_to(self, handle):
        self.driver.switch_to.window(handle)

    def resize(self, width, height=900):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def color_scheme(self, scheme):
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def open(self, cluster, route=""):
        """For example: page.open(cluster, "#/tasks?state=failed")."""
        self.driver.get(f"{cluster.url}/{route}")

    def sign_in(self, cluster, token=None, also=()):
        """Signs in without the form. The default token is the admin's. also lists further members that get the keys."""
        response = request("POST", f"{cluster.url}/api/v2/session", {"token": token or cluster.admin})
        cookie = response.headers["Set-Cookie"]
        name, value = cookie.split(";")[0].split("=")
        self.driver.execute_cdp_cmd("Network.setCookie", {"name": name, "value": value, "url": cluster.url,
                                                          "path": "/api/v2", "httpOnly": True, "sameSite": "Strict"})
        keys, origins = response.value, [member.url for member in (cluster, *also)]
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": f"""
            if ({origins}.includes(location.origin) && !localStorage.getItem("{keys['key']}")) {{
                localStorage.setItem("{keys['key']}", "set once");
                localStorage.setItem("dtss-session:/", {response.text.strip()!r});
            }}"""})

    def js(self, script, *arguments):
        """Runs the body of a function in the page. If it returns a promise, this returns the promise's value."""
        return self.driver.execute_script(script, *arguments)

    def wait(self, condition, what=""):
        return until(condition, what, ignore=TRANSIENT)

    def all(self, selector, text=""):
        """The visible elements that contain the text. It does not wait."""
        return self.js("""return [...document.querySelectorAll(arguments[0])].filter(
            e => e.checkVisibility() && (e.innerText ?? e.textContent).includes(arguments[1]))""", selector, text)

    def find(self, selector, text=""):
        return self.wait(lambda: self.all(selector, text), f"{selector} with text {text!r}")[0]

    def gone(self, selector, text=""):
        self.wait(lambda: not self.all(selector, text), f"{selector} with text {text!r} to disappear")

    def click(self, selector, text=""):
        """The browser clicks a point. If the page moves the element away from it at that moment, this clicks again."""

        def attempt():
            enabled = [element for element in self.all(selector, text) if element.is_enabled()]
            if not enabled:
                return False
            self.js("""window.missedClick = arguments[0].tagName !== "OPTION";
                arguments[0].addEventListener("click", () => window.missedClick = false, true)""", enabled[0])
            enabled[0].click()
            return not self.js("return window.missedClick")

        self.wait(attempt, f"a click on {selector} with text {text!r}")

    def type(self, selector, *keys):
        self.find(selector).send_keys(*keys)

    def press(self, *keys):
        """Sends keys to the element that has the focus."""
        self.driver.switch_to.active_element.send_keys(*keys)

    def text(self, selector="body"):
        return self.driver.find_element(By.CSS_SELECTOR, selector).text

    def screenshot(self, name):
        """Saves the viewport as build/screenshots/NAME.png, and returns that path."""
        path = BUILD / "screenshots" / (re.sub(r"[^\w.-]", "_", name) + ".png")
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(self.driver.get_screenshot_as_png())
        return path

    def check_width(self, what):
        """The page must not scroll sideways. Charts follow a new width only after a moment."""
        self.wait(lambda: self.js("return document.documentElement.scrollWidth <= innerWidth"), f"{what} fits")

    def check_accessibility(self):
        """Fails if axe has a serious or critical finding."""
        require(AXE.exists(), "axe-core")
        if not self.js("return 'axe' in window"):
            self.js(AXE.read_text())
        findings = self.js("""return axe.run({preload: false, resultTypes: ['violations']}).then(r => r.violations
            .filter(v => ['serious', 'critical'].includes(v.impact))
            .flatMap(v => v.nodes.map(n => `${v.id} at ${n.target}: ${n.failureSummary}`)))""")
        assert not findings, "\n".join(findings)

    def allow(self, pattern):
        """Lets this test have console errors that match. Chromium logs one for each failed request."""
        self.allowed.append(pattern)

    def console_errors(self):
        """The errors so far that are not allowed. They include CSP violations and uncaught exceptions."""
        self.errors += [entry["message"] for entry in self.driver.get_log("browser")]
        return [error for error in self.errors if not any(re.search(pattern, error) for pattern in self.allowed)]

    def close(self):
        """Closes the test's tabs, removes their cookies and storage, and returns console_errors()."""
        for handle in set(self.driver.window_handles) - {self.home}:
            self.switch_to(handle)
            self.js("try { localStorage.clear() } catch {}")
            self.console_errors()
            self.driver.close()
        self.switch_to(self.home)
        self.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        return self.console_errors()
