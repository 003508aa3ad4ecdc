# Publishes "make html". In the repository's settings, set the source of Pages to GitHub Actions.
name: pages
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency: pages
jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 15
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make ca-certificates mandoc mkdocs mkdocs-material
      - uses: actions/checkout@v4
      - run: make lint-html
      - uses: actions/upload-pages-artifact@v3
        with:
          path: build/html
  deploy:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v4
