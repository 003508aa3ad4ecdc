# SPDX-License-Identifier: MIT
version 1.0

# Cromwell runs each call in a directory of its own. SHARED is the directory that the machines share.
workflow pipeline {
  scatter (sample in ["a", "b"]) {
    call gc { input: sample = sample }
  }
  call merge { input: counts = gc.counts }
}

task gc {
  input { String sample }
  command <<<
    (cd "$SHARED" && sh gc.sh ~{sample} && cat ~{sample}.gc) >counts
  >>>
  output { File counts = "counts" }
}

task merge {
  input { Array[File] counts }
  command <<<
    cat ~{sep=" " counts} >"$SHARED/result"
  >>>
}
