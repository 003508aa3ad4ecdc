# SPDX-License-Identifier: MIT
# The site of "make html". hooks.py adds the man pages and builds the navigation from extra.parts.
site_name: libdtss
docs_dir: ../guide
use_directory_urls: false # A browser does not open the index of a file:// directory.
strict: true
hooks: [hooks.py]
extra_css: [style.css]
theme:
  name: material
  custom_dir: theme
  font: false # Web fonts need the network.
  features: [navigation.tabs, navigation.footer]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Dark mode}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Light mode}}
plugins:
  - search: {separator: '[\s\-,:=()/]+'}
markdown_extensions: [attr_list, pymdownx.highlight, pymdownx.superfences]
extra:
  generator: false
  # A page belongs to the first pattern that matches its file name.
  parts:
    Guide: index.md first-steps.md cron.md workflows.md embedding.md engine.md jobs.md http.md durable.md cluster.md slurm.md production.md migrating.md how-it-works.md design.md
    Reference:
      Commands: dtss.1 dtss-*.1
      Daemons: dtssd.8 dtssd.conf.5 dtss-agent.8
      Guarantees: dtss_failure_model.7 dtss_caveats.7
      Tasks: dtss_task_states.7 dtss_arrays.7 dtss_results.7 dtss_files.7 dtss_steps.7 dtss_durable.7 dtss_containers.7 dtss_reasons.7 dtss_refusals.7 dtss_warnings.7
      Workflows: dtss_workflow.5 dtss_workflow.7 dtss_flow.7 dtss_runs.7 dtss_schedule.7
      Scheduling: dtss_scheduling.7 dtss_limits.7 dtss_fairness.7 dtss_planning.7
      Operation: dtss_security.7 dtss_web.7 dtss_cluster.7 dtss_cells.7 dtss_scaling.7 dtss_performance.7 dtss_versions.7
      Stores: dtss_stores.7 dtss_sharing.7 dtss_postgres.7 dtss_redis.7 dtss_raft.7
      Languages: dtss.7 dtss_embedding.7 dtss_threads.7 dtss_cpp.7 dtss_python*.7 dtss_django.7 dtss_go.7 dtss_sql.7
      Protocols: dtss_http.7 dtss_grpc.7 dtss_api_v1.7
      C applications: dtss_app_*.3 dtss_job_*.3
      C nodes: dtss_node_*.3 dtss_mailbox.3 dtss_principal.3
      C scheduler engine: dtss_sched_*.3
      C agent engine: dtss_agent_*.3
      C simulation and traces: dtss_sim_*.3 dtss_trace*.3 dtss_replay_*.3
      C stores and transports: dtss_store.3 dtss_store_writing.7 dtss_store*.3 dtss_transport.3 dtss_sqlite_*.3 dtss_raft_*.3 dtss_tls_*.3 dtss_*_open.3
      C encodings and utilities: dtss_*.3
    Internals:
      For maintainers: architecture.md programs.md dtss_hacking.7 dtss_testing.7 dtss_invariants.7 dtss_link.7
