# SPDX-License-Identifier: MIT
# After Snakemake's tutorial. Like Snakemake, it runs its commands in the strict mode of bash.
# https://github.com/snakemake/snakemake/blob/00b8dfa90f891f467b1c779024aa4ef39fafb4b6/docs/tutorial/basics.rst
shell: bash -euo pipefail
tasks:
  map: {array: 1-2, run: 'bwa mem genome.fa $DTSS_ARRAY_INDEX.fastq | samtools view -Sb - >mapped$DTSS_ARRAY_INDEX.bam'}
  sort: {array: 1-2, after: each:map, run: samtools sort mapped$DTSS_ARRAY_INDEX.bam >sorted$DTSS_ARRAY_INDEX.bam}
  index: {array: 1-2, after: each:sort, run: samtools index sorted$DTSS_ARRAY_INDEX.bam}
  call: {after: [sort, index], run: samtools mpileup -f genome.fa sorted*.bam | bcftools call -mv - >all.vcf}
  plot: {after: call, run: work all.vcf}
