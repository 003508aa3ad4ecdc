# SPDX-License-Identifier: MIT
# Slurm's commands are links to dtss-slurm, which uses the client code of dtss. Debian's slurm-client owns their names, so
# they are in a directory of their own.

slurm_links := $(addprefix $(BUILD)/slurm/,sbatch srun squeue sacct scancel sinfo scontrol seff salloc dtss-slurm)
slurm_manifest = $(if $(filter dtss,$(built)),$(BUILD)/dtss-slurm:prefix/lib/dtss/dtss-slurm \
	$(call in,prefix/lib/dtss/slurm,$(slurm_links)))

needs_dtss-slurm := $(needs_dtss)
links_dtss-slurm := $(BUILD)/dtss.a $(links_dtss)
$(eval $(call program_rules,dtss-slurm))

.PHONY: slurm
slurm: $(BUILD)/dtss-slurm $(slurm_links)
programs: $(if $(filter dtss,$(built)),slurm)
$(slurm_links): | $(BUILD)/dtss-slurm
	@mkdir -p $(@D) && ln -sf ../dtss-slurm $@
