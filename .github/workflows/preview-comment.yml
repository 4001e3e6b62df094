# Posts the reports of preview.yml as one comment. It runs the code of the default branch only, and none of the pull
# request's: what was made there is text, and is posted as text.
name: preview comment
on:
  workflow_run:
    workflows: [preview]
    types: [completed]

permissions:
  actions: read
  pull-requests: write

jobs:
  comment:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    if: github.event.workflow_run.event == 'pull_request' && contains(fromJSON('["success", "failure"]'), github.event.workflow_run.conclusion)
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          pattern: preview-*
          path: report
          merge-multiple: true
          github-token: ${{ github.token }}
          run-id: ${{ github.event.workflow_run.id }}
      - uses: actions/github-script@60a0d83039c74a4aee543508d2ffcb1c3799cdea # v7.0.1
        with:
          script: |
            const fs = require("fs");
            const MARK = "<!-- openstack-ha preview -->";
            const LIMIT = 65000;
            const run = context.payload.workflow_run;
            // By the commit that was built, as GitHub knows it: an artefact could name any pull request.
            const open = await github.paginate(github.rest.pulls.list, { ...context.repo, state: "open" });
            const pull = open.find(
              (each) => each.head.sha === run.head_sha && each.head.repo?.full_name === run.head_repository?.full_name,
            );
            if (!pull) return core.info("the pull request has moved on");
            const texts = fs
              .readdirSync("report")
              .filter((name) => /^[\w-]+\.md$/.test(name))
              .sort()
              .map((name) => fs.readFileSync(`report/${name}`, "utf8"));
            // What a fork's code has written mentions nobody.
            const text = texts.join("\n\n").replaceAll("@", "@\u2060");
            const body = `${MARK}\n${text}`.slice(0, LIMIT);
            const comments = await github.paginate(github.rest.issues.listComments, {
              ...context.repo,
              issue_number: pull.number,
            });
            const former = comments.find(
              (each) => each.user?.login === "github-actions[bot]" && each.body?.startsWith(MARK),
            );
            if (former) {
              await github.rest.issues.updateComment({ ...context.repo, comment_id: former.id, body });
            } else {
              await github.rest.issues.createComment({ ...context.repo, issue_number: pull.number, body });
            }
