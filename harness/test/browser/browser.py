"""Drives Debian's headless Chromium through Selenium, for the tests of Assay's web pages.

    class Pages(browser.Test):
        def test_title(self):
            self.browser.open(path_or_url)
            self.assertEqual(self.browser.text("h1"), "valid")

    browser.main()

Any error on the page's console (an exception, a Content-Security-Policy violation) fails the test.
If the packages in ci/packages/browser.txt are missing, the program exits with 77, which ctest treats as a skip.
"""
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

TIMEOUT_S = 60  # Only a failing test waits this long.


def skip(reason):
    print(f"skipped: {reason} (to enable: ci/setup browser)")
    sys.exit(77)


try:
    from selenium import webdriver
    from selenium.common.exceptions import StaleElementReferenceException
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.by import By
    from selenium.webdriver.support.wait import WebDriverWait
except ImportError:
    skip("python3-selenium is not installed")
for needed in ("chromium", "chromedriver"):
    if not shutil.which(needed):
        skip(f"{needed} is not installed")


def program(name):
    """Returns the path of an Assay program in the build under test."""
    return os.path.join(os.environ["ASSAY_BIN"], name)


class Browser:
    """A Chromium instance with an empty profile. `driver` gives direct access to Selenium."""

    def __init__(self, width=1280, height=900):
        self.home = tempfile.TemporaryDirectory(prefix="assay-browser-", ignore_cleanup_errors=True)
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        flags = ["headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                 "disable-component-update", "disable-sync", "disable-dev-shm-usage", "no-proxy-server",
                 "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
                 f"user-data-dir={self.home.name}/profile", f"window-size={width},{height}"]
        if os.geteuid() == 0:  # Chromium refuses to start as root with its sandbox enabled.
            flags.append("no-sandbox")
        for flag in flags:
            options.add_argument("--" + flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        options.ignore_local_proxy_environment_variables()
        service = Service(shutil.which("chromedriver"), env={**os.environ, "HOME": self.home.name})
        self.driver = webdriver.Chrome(service=service, options=options)

    def close(self):
        self.driver.quit()
        self.home.cleanup()

    def open(self, where, fragment=""):
        """Loads a URL or a file from scratch, even if it is already open."""
        url = str(where) if "://" in str(where) else pathlib.Path(where).resolve().as_uri()
        self.driver.get("about:blank")
        self.driver.get(url + fragment)

    def wait(self, condition, what="the condition"):
        """Polls `condition()` and returns its first true result."""
        waiting = WebDriverWait(self.driver, TIMEOUT_S, 0.05, ignored_exceptions=[StaleElementReferenceException])
        return waiting.until(lambda _: condition(), f"timed out waiting for {what}")

    def all(self, selector):
        """Returns the elements that currently match a CSS selector."""
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def find(self, selector):
        """Waits until an element matches the selector, and returns the first match."""
        return self.wait(lambda: self.all(selector), selector)[0]

    def text(self, selector):
        return self.find(selector).text

    def run(self, script, *arguments):
        """Runs the body of a JavaScript function in the page, and returns its result; a promise is awaited."""
        return self.driver.execute_script(script, *arguments)

    def errors(self):
        """Returns the errors that were logged to the console since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE"]

    def look(self, width, height, dark=False):
        """Sets the viewport size in pixels and the preferred colour scheme."""
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]})

    def screenshot(self, path):
        self.driver.save_screenshot(str(path))


class Test(unittest.TestCase):
    """Base class whose tests share one `browser` and one `scratch` directory."""

    @classmethod
    def setUpClass(cls):
        scratch = tempfile.TemporaryDirectory(prefix="assay-pages-")
        cls.addClassCleanup(scratch.cleanup)
        cls.scratch = pathlib.Path(scratch.name)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def texts(self, selector):
        return self.browser.run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)

    def expect(self, selector, texts):
        self.browser.wait(lambda: self.texts(selector) == texts, f"{selector} to be {texts}")

    def follow(self, selector):
        """Finds and clicks a link in one script, because a live page can replace it between two commands."""
        self.browser.find(selector)
        self.browser.run("document.querySelector(arguments[0]).click()", selector)

    def tearDown(self):
        self.assertEqual(self.browser.errors(), [], "errors on the page's console")


def main():
    unittest.main(module="__main__", verbosity=2)
