# Each day, this asks PyPI for fixes of OpenStack's packages, and opens a pull request if there are any. It has no secret, and reaches no
# host. So it doesn't cover Debian's packages: run ./cloud update for those.
# In the repository's settings, under Actions, allow workflows to create pull requests.
name: update
on:
  schedule:
    - cron: "17 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: update

jobs:
  # This can run the build scripts of new packages, so its token only reads.
  find:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        # Those with a release after 2025.1. List them for both jobs.
        stack: [dev]
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: "26"
      - run: npm ci --no-audit --ignore-scripts
      - name: Find fixes
        shell: bash
        env:
          STACK: ${{ matrix.stack }}
        run: |
          mkdir "$RUNNER_TEMP/update"
          ./cloud update --lock 2>&1 | tee "$RUNNER_TEMP/update/output"
          git add --all
          git diff --cached >"$RUNNER_TEMP/update/patch"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: update-${{ matrix.stack }}
          path: ${{ runner.temp }}/update

  propose:
    needs: find
    # One stack's failure must not hold back the others.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      pull-requests: write
    strategy:
      fail-fast: false
      matrix:
        stack: [dev]
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          name: update-${{ matrix.stack }}
          path: ${{ runner.temp }}/update
      - name: Open the pull request
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
          STACK: ${{ matrix.stack }}
        run: |
          [[ -s $RUNNER_TEMP/update/patch ]] || exit 0
          branch=update-$STACK
          git switch --create "$branch"
          git apply --index --include="Pulumi.$STACK.yaml" --include="updates/$STACK-*.txt" "$RUNNER_TEMP/update/patch"
          git -c user.name="github-actions[bot]" -c user.email="41898282+github-actions[bot]@users.noreply.github.com" \
            commit --message "$STACK: update OpenStack's packages"
          # A push would dismiss the reviews of an update that is still the same.
          git diff --quiet "origin/$branch" HEAD -- updates 2>/dev/null || git push --force origin "$branch"
          {
            sed 's/^/    /' "$RUNNER_TEMP/update/output"
            printf '\nIf the report is missing below, close and reopen this pull request.\n'
          } >"$RUNNER_TEMP/body"
          open=$(gh pr list --head "$branch" --json number,isCrossRepository --jq 'map(select(.isCrossRepository | not))[0].number // empty')
          if [[ -n $open ]]; then
            gh pr edit "$open" --body-file "$RUNNER_TEMP/body"
          else
            gh pr create --head "$branch" --title "$STACK: update OpenStack's packages" --body-file "$RUNNER_TEMP/body"
          fi
