# SPDX-License-Identifier: MIT
"""A dtssd that can be stopped, and started again with the same store and port."""
import os
import signal
from pathlib import Path

from .admin import admin_path, remove_stale
from .checks import until
from .client import Client
from .process import cleanup


class Scheduler(Client):
    """config is the text of the configuration file, or its Path. With port 0, dtssd chooses one at the first start.

    With a name, all its processes append to NAME.log in the site. A start uses the current values of the attributes
    store, options, port, env and prefix. On a Raft store, only the first start founds a cluster, unless it joins one.
    """

    def __init__(self, store="sqlite:s.db", config="", *options, site=cleanup, token=None, name=None,
                 host="127.0.0.1", port=None, program="dtssd", start=True):
        self.site, self.token, self.name, self.program = site, token, name, program
        self.scheme, self.host, self.port = "http", host, site.reserve_port(host) if port is None else port
        self.store, self.options, self.env, self.prefix, self.process = store, list(options), {}, [], None
        self.may_found = True
        stem = name or site.new_name("dtssd")
        self.config = config if isinstance(config, Path) else site.path / f"{stem}.conf"
        if self.config is not config:
            self.config.write_text(config)
        site.callback(lambda: remove_stale(admin_path(self.url, site.env)))
        if token:
            self.token_file = site.secret_file(f"{stem}.token", token)
            self.options += ["--token-file", self.token_file]
        if start:
            self.start()

    @property
    def url(self):
        return f"{self.scheme}://{self.host}:{self.port}"

    def launch(self, *options):
        """Start it, without waiting."""
        store = ["--store", self.store] if self.store else []
        command = [self.program, "--listen", f"{self.host}:{self.port}", "--config", self.config, *store, *self.options,
                   *options]
        if self.may_found and str(self.store).startswith("raft:") and "--join" not in command:
            # The start reports any error again. compat 0.9: it rejects the option, and founds a cluster without it.
            self.site.spawn(*command, "--create-store", env=self.env, prefix=self.prefix).finish(None)
        self.may_found = False
        self.process = self.site.spawn(*command, env=self.env, prefix=self.prefix, log=self.name)
        return self

    def start(self, *options):
        """Start it, and wait until it listens."""
        process = self.launch(*options).process
        until(lambda: process.out.read_text().endswith("\n") or process.poll() is not None, "dtssd listens")
        line = process.out.read_text()
        assert line.startswith("listening on "), f"dtssd exited with {process.poll()}: {process.log()[-2000:]}"
        self.scheme, self.port = line.split()[2].partition(":")[0], int(line.rpartition(":")[2])
        return self

    def fails(self, *options, status=1):
        """Start it, wait for it to exit by itself, and return what it has logged."""
        before = len(self.log()) if self.name else 0
        return self.launch(*options).process.finish(status)[1][before:]

    def stop(self):
        self.process.stop()

    def kill(self):
        self.process.kill()

    def freeze(self):
        """Its connections stay open but silent, as behind a cut network."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)

    def log(self):
        return self.site.read(f"{self.name}.log") if self.name else self.process.log()
