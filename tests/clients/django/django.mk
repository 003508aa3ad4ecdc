# SPDX-License-Identifier: MIT
# The Django integration, on each supported release. Debian 12 has only Django 3.2, so make deps-django uses conda-forge.
# The tests start many interpreters, so the package is compiled once.

.PHONY: check-django
django_versions = $(or $(DJANGO),4.2 5.2 6.0)
check-django: python $(BUILD)/supervise
	@$(test_environment) for version in $(django_versions); do \
		python=$(TOOLS)/django-$$version/bin/python; \
		[ -x $$python ] || { echo "make check-django needs Django $$version; run make deps-django" >&2; exit 1; }; \
		echo "Django $$version"; \
		$$python -m compileall -q $(PACKAGE) || exit 1; \
		PYTHONPATH=$(abspath $(PACKAGE)):$(harness) PYTHONDONTWRITEBYTECODE=1 \
			$(supervise) $$python -m pytest -q -p no:cacheprovider tests/clients/django examples/python/tests/test_sqlalchemy.py \
			$(if $(DJANGO_TESTS),-k '$(DJANGO_TESTS)') || exit 1; \
	done
