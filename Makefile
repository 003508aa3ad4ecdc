# SPDX-License-Identifier: MIT
#
# libdtss, for GNU make. All output goes to $(BUILD). The rules of each area are in a .mk file beside its sources.
# Source files, tests and benchmarks are found by their directories, so adding one needs no change here.

.DEFAULT_GOAL := all

# make help prints the lines that start with "#>". make help-all adds those that start with "#:".

#> Build and install
#> make            build everything that the installed packages allow
#> make deps       install the Debian packages for building and testing;
#>                 make deps demo installs only those for building
#> make install    install under PREFIX (default: /usr/local)
#> make html       build the guide and the manual in build/html
#> make clean      remove build/
#>
#> Try it
#> make demo       run a workload while a worker and the scheduler are killed
#> make demo-ha    run three schedulers on PostgreSQL, and kill the leader
#> make cluster    run a scheduler and three agents until Ctrl-C
#>
#> Develop
#> make check      run the unit tests and a few end-to-end tests (some minutes);
#>                 SUITES="web unit/map" selects suites, and TESTS=WORD tests
#> make check-all  run every test suite (most of an hour)
#> make lint       run the static checks; make lint-NAME runs tests/lint/NAME.sh
#> make format     format the C sources with clang-format
#> make bench      run the benchmarks; NAME="place timers" selects some
#>
#> Targets can be combined: make deps check
#> make help-all   list the other targets, and the variables
#:
#: Build
#: make lib           build only the library (needs only a C compiler and make)
#: make deps-raft     like deps, plus libraft 0.22 and libuv; on Debian 12, libraft comes from the backports
#: make deps-html     like deps, plus MkDocs and its Material theme, for make html
#: make python        build the Python package in build/python
#: make amalgamation  combine the library into build/dtss.[ch], and the engines alone into build/dtss-core.[ch]
#: make build/core.o  build the scheduling logic as one object file, which needs only libc's string functions
#:
#: Install
#: make uninstall     remove the installed files; like make install, it takes PREFIX, DESTDIR, BINDIR, LIBDIR,
#:                    INCLUDEDIR, DATADIR and MANDIR
#: make deb           build the Debian packages dtss, libdtss0, libdtss-postgres0, libdtss-redis0, libdtss-tls0 and
#:                    libdtss-dev in build/deb, and libdtss-raft0 if libraft is installed
#: make dist          build a relocatable archive for other Linux systems in build/dist
#: make wheel         build the manylinux wheel and the source distribution of the Python package in build/wheel
#: make deps-wheel    like deps, plus auditwheel and twine from conda-forge (needs micromamba)
#: docker build -f pkgconfig/container/Containerfile -t dtss .  build a container image; compose.yaml there runs it
#:
#: Test
#: make deps check SUITES=NAME  install for a suite of tests/suites.txt, and run it; see tests/README.md
#: make check SUITES=all  run all C suites and all stories; JOBS=N sets the number of processes (default: three per
#:                    CPU, at most 8)
#: make record-commands RELEASE=DIR  record the output of the release that was built in DIR, for the suite commands
#: make asan          run those suites, or the ones in SUITES, under AddressSanitizer and UBSan
#: make lint-all      like lint, but run clang-tidy with a deeper analysis, and on unchanged files too
#: make chaos         kill, suspend and partition real processes for two minutes; takes SECONDS=N and SEED=N
#: make fuzz T=60     run each libFuzzer target for T seconds; TARGET="record batch" selects targets
#: make planted       insert each known bug from tests/faults/planted and check that the simulator finds it;
#:                    PLANTED=NAME selects one, SAMPLE=10 SEED=N a sample, and JOBS=N sets the number of processes
#: make proof         list the long-running test suites; PART=NAME runs or resumes one
#: make deps-proof    like deps, plus the linters and compilers that lint, fuzz and proof need
#: make deps-image    like deps, plus Docker, debootstrap and Compose (needs micromamba), for make proof PART=image
#: make deps-slurm-tools  like deps, plus Snakemake, Toil and other tools (needs micromamba), for make proof PART=slurm
#: make deps-slurm-real  like deps, plus Slurm and MariaDB, unpacked, for make proof PART=slurm-compare and bench-slurm
#: make deps-portability  like deps, plus the compilers and emulators for make proof PART=portability; Zig needs micromamba
#: make picture       regenerate examples/demo/session.svg, the terminal session in the README
#: make screenshot    regenerate examples/demo/screenshot.png, the web UI in the README
#:
#: Measure
#: make bench-steady  measure separate producers and workers beside Redis, PostgreSQL, huey, Celery and BullMQ;
#:                    NAME="backlog c redis --runs 3" selects some, and BASELINE=none omits the last release;
#:                    NAME=beside measures only dtssd's CPU time for a job beside unrelated waiting work
#: make bench-durable  compare steps and messages with DBOS on one PostgreSQL; NAME="steps:64 python dbos" selects some
#: make bench-peers   compare dtssd with Redis, PostgreSQL, Gearman and beanstalkd, after unpacking their Debian
#:                    packages; NAME="peers:redis,dtssd" selects some
#: make bench-ha      measure failover and throughput on PostgreSQL, Redis and Raft; NAME="failover:10000" selects one
#:                    and its size
#: make bench-distance  count and time the round trips to a PostgreSQL that is 2 and 30 ms away, idle and under load,
#:                    and those of clients that are 50 ms away; measure the rate of a worker that is 150 ms away;
#:                    NAME="run logs --ms 30" selects some, and NAME=soak checks retention for five minutes
#: make bench-containers  compare a container task with docker run --rm, as root; takes ROUNDS=N and ENGINE=docker
#: make bench-files   compare file transfers with nginx; FILES_BENCH="--mib 4200 --s3" sets the size and the storage
#: make bench-python  compare the Python package with RQ, Celery and huey; NAME=burn runs 1,000,000 empty jobs
#: make bench-go      compare the Go package with the C client; MS=2000 sets the length of each run
#: make bench-launch  compare 3,000 empty commands with xargs, GNU parallel and Slurm; NAME=dtss selects one
#: make bench-slurm   compare 1,000 sbatch jobs with Slurm, as root; NAME="dtss --rounds 3" selects one side
#: make bench-squeue  time squeue and sacct with 10,000 waiting and 1,000,000 finished jobs; takes NAME="--finished N"
#: make bench-errors  time dtss errors and the list filters with 1,000,000 finished jobs; NAME="--keep DIR" reuses the store
#: make bench-cost    count instructions, system calls, commits and bytes per task, beside the last release;
#:                    NAME=engine selects one path, and BASELINE=DIR compares with a tree that was built with the same CFLAGS
#: make bench-repeats  count the jobs that run twice when a Python worker is killed, beside the last release or BASELINE=DIR;
#:                    NAME="--only far --runs 1" selects the distant worker
#: make bench-web     time the views of the web UI in Chromium; TASKS=5000000 sets the length of the history
#: make bench-plot    plot the placement and peer benchmarks as SVG; FIGURES=FILE uses saved --plain output
#: make deps-bench    like deps, plus wrk and h2load for the HTTP and gRPC benchmarks
#:
#: BUILD=DIR changes the output directory (default: build). V=1 prints full commands. WITH_GNUTLS=no builds
#: without GnuTLS, and so without a TLS server, stored tokens and browser sign-in. WITH_GRPC=no builds without gRPC.
#: WITH_ZLIB=no builds without zlib, and so without compressed gRPC requests.
#: WEB_ROOTS= builds the web UI without its JavaScript libraries. WITH_CONTAINERS=no builds an agent that
#: cannot run containers. WITH_RAFT=no builds without libraft, and WITH_FILES=no without libarchive and S3.
#: WITH_DTSSD=no builds the Python package without dtssd, and so without store files.
#: PORTABLE=yes builds on Linux what plain make builds on macOS: the libraries, dtssd with SQLite, and dtss.

BUILD ?= build
# Test programs that make deps-proof unpacks instead of installing them.
TOOLS ?= $(abspath $(BUILD))/tools

# Each optional storage backend declares itself; see lib/store/sqlite/backend.mk.
include $(sort $(wildcard lib/store/*/backend.mk))

ifneq ($(filter deps deps-%,$(MAKECMDGOALS)),)
include pkgconfig/deps.mk
else
include pkgconfig/config.mk lib/lib.mk examples/programs.mk examples/python/python.mk pkgconfig/install.mk
# A copy of the sources without tests or man pages still builds.
include $(wildcard man/man.mk tests/check.mk)

.PHONY: all help help-all clean
all: lib programs

help:
	@sed -n 's/^#> \{0,1\}//p' Makefile
help-all: help
	@sed -n 's/^#: \{0,1\}//p' Makefile

clean:
	rm -rf $(BUILD)

# Header dependencies. Other directories in $(BUILD) hold separate builds.
-include $(wildcard $(BUILD)/*.d) $(call under,$(addprefix $(BUILD)/,lib core strained examples tests),*.d)
endif
