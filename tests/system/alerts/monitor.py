# SPDX-License-Identifier: MIT
"""Scrapes schedulers, and evaluates the shipped alert rules on the samples with promtool.

The time axis is stretched: a scrape is repeated for as many minutes as the rules need, so no test waits for them.
"""
import json
import re

from harness import SOURCE, until

RULES = SOURCE / "examples/dtssd/alerts.yml"
ALERTS = set(re.findall(r"- alert: Dtss(\w+)", RULES.read_text()))
METRICS = set(re.findall(r"dtss_\w+", RULES.read_text()))


def scrape(scheduler):
    """Return the samples by series. There are none if the scheduler is down."""
    status, text = scheduler.probe("metrics", decode=bytes.decode)
    assert status in (0, 200), text
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if line[0] != "#") if status else {}


def metric(scheduler, series):
    return float(scrape(scheduler).get(f"dtss_{series}", "nan"))


def wait_for(scheduler, series, value):
    until(lambda: metric(scheduler, series) == value, f"{series} is {value} on {scheduler.url}")


def pattern(alerts):
    return "|".join(f"Dtss{name}" for name in ["", *sorted(alerts)])


class Monitor:
    def __init__(self, site):
        self.site, self.targets = site, []
        self.minutes, self.checks, self.starts, self.allowed = [], [], {}, set()

    def sample(self):
        samples = {}
        for target in self.targets:
            scraped = scrape(target)
            samples[f'up{{job="dtss",instance="{target.port}"}}'] = int(bool(scraped))
            for series, value in scraped.items():
                name, _, labels = series.partition("{")
                if name.endswith("_time_seconds"):  # It is a point on the time axis, so it is stretched too.
                    value = self.starts.setdefault((name, target.process.pid, value), 60 * len(self.minutes))
                if name in METRICS:
                    samples[f'{name}{{job="dtss",instance="{target.port}",{labels or "}"}'] = value
        return samples

    def expect(self, *alerts, may=(), minutes=8, during=None):
        """At the end of these minutes, exactly these alerts must fire, apart from those in may.

        No other alert may fire meanwhile, except that those of the previous period may take a while to end.
        With during, the function is called and the targets are scraped anew for every second minute.
        """
        assert {*alerts, *may} <= ALERTS
        for _ in range(minutes // 2 if during else 1):
            if during:
                during()
            self.minutes += [self.sample()] * (2 if during else minutes)
        before, self.allowed = self.allowed, {*alerts, *may}
        firing = 'ALERTS{alertstate="firing",alertname!~"%s"}'
        self.check(firing % pattern(may), alerts)
        self.check(f"count_over_time({firing % pattern(before | self.allowed)}[{60 * minutes - 30}s])", [])

    def check(self, query, alerts):
        self.checks.append({"expr": f"group by (alertname) ({query})", "eval_time": f"{len(self.minutes) - 1}m",
                            "exp_samples": [{"labels": f'{{alertname="Dtss{name}"}}', "value": 1} for name in alerts]})

    def values(self, series):
        """Prometheus marks a series as stale in the first scrape that lacks it."""
        return " ".join(str(now.get(series, "stale" if series in before else "_"))
                        for before, now in zip([{}, *self.minutes], self.minutes))

    def evaluate(self):
        series = [{"series": name, "values": self.values(name)} for name in set().union(*self.minutes)]
        test = {"interval": "1m", "input_series": series, "promql_expr_test": self.checks}
        self.site.write("rules.json", json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
        process = self.site.spawn("promtool", "test", "rules", "rules.json", merge=True)
        assert process.wait() == 0, process.log()
