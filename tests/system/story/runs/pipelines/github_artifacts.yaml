# SPDX-License-Identifier: MIT
# After GitHub Actions' tutorial on passing data between jobs:
# https://github.com/github/docs/blob/main/content/actions/tutorials/store-and-share-data.md
shell: bash -eo pipefail
tasks:
  add: {run: expr 3 + 7 >homework.txt, artifacts: [homework.txt]}
  multiply:
    after: add
    artifacts: [homework.txt]
    run: |
      sum=$(cat homework.txt)
      echo $((sum * 9)) >homework.txt
  display: {after: multiply, run: grep -x 90 homework.txt}
