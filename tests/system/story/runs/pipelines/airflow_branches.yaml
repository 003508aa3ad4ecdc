# SPDX-License-Identifier: MIT
# After Airflow's nested branches:
# https://github.com/apache/airflow/blob/0e5662cf053ec7f0b4df0b08334ecef0d3b5ec7e/airflow/example_dags/example_nested_branch_dag.py
set: {outer: "no", inner: "yes"}
tasks:
  true_1: {run: work, if: test "$outer" = yes}
  false_1: {run: work, unless: test "$outer" = yes}
  true_2: {run: work, after: false_1, if: test "$inner" = yes}
  false_2: {run: work, after: false_1, unless: test "$inner" = yes}
  join_2: {run: work, join: [true_2, false_2]}
  false_3: {run: work, after: join_2}
  join_1: {run: work, join: [true_1, false_3]}
