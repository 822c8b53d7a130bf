# This workflow for GitHub Actions has never run.  It only calls .ci/run, which is what CI is.
# The labs need namespaces and loop devices, so the containers are privileged.
# SPDX-License-Identifier: GPL-2.0-or-later
name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: '17 1 * * *'

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-latest
    outputs:
      list: ${{ steps.choose.outputs.list }}
    steps:
      - uses: actions/checkout@v4
      # A change gets the usual run, and the night gets every shard beside it.
      - id: choose
        run: |
          parts='""'
          if [ "$GITHUB_EVENT_NAME" = schedule ]; then
            parts+=$(seq -f ',"shard-%g"' -s '' "$(.ci/run --shards)")
          fi
          echo "list=[$parts]" >>"$GITHUB_OUTPUT"

  run:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --init
    steps:
      # The tests build earlier releases, so they need git and the whole history.
      - run: apt-get update && apt-get install --yes git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: .ci/run ${{ matrix.part }}
