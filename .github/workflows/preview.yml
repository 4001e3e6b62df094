# What a pull request does to each stack, as an artefact. It runs the pull request's own code, also a fork's: so it has no
# secret, a token that can read and nothing more, and no state. preview-comment.yml posts what it made.
name: preview
on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: preview-${{ github.event.pull_request.number }}
  cancel-in-progress: true

jobs:
  report:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        # One report for each.
        stack: [dev, controllers, segregated]
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: "26"
      - uses: pulumi/actions@8582a9e8cc630786854029b4e09281acd6794b58 # v6.6.1
        with:
          pulumi-version: "3.280.0"
      - name: Packages of the change, and of its base
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: |
          npm ci --no-audit --ignore-scripts
          git worktree add --detach "$RUNNER_TEMP/base" "$(git merge-base HEAD "$BASE")"
          cd "$RUNNER_TEMP/base" && npm ci --no-audit --ignore-scripts
      - name: Report
        env:
          STACK: ${{ matrix.stack }}
          # A comment takes 65536 characters, and all stacks are in one.
          JOBS: ${{ strategy.job-total }}
        run: |
          mkdir report
          trap 'cat "report/$STACK.md" >>"$GITHUB_STEP_SUMMARY"' EXIT
          ./cloud preview --report \
            --base "$RUNNER_TEMP/base" --limit "$((60000 / JOBS))" --output "report/$STACK.md"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: always()
        with:
          name: preview-${{ matrix.stack }}
          path: report
