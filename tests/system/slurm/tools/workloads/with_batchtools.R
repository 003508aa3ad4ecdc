# SPDX-License-Identifier: MIT
library(batchtools)
registry <- makeRegistry("registry")
registry$cluster.functions <- makeClusterFunctionsSlurm("slurm-simple")
count <- function(sample) {
  stopifnot(system2("sh", c("gc.sh", sample)) == 0)
  readLines(paste0(sample, ".gc"))
}
jobs <- batchMap(count, c("a", "b"))
jobs$chunk <- 1L
submitJobs(jobs, resources = list(walltime = 600, memory = 500, ncpus = 1, chunks.as.arrayjobs = TRUE))
stopifnot(waitForJobs(sleep = 1))
writeLines(unlist(reduceResultsList()), "result")
