# For GitLab: in .gitlab-ci.yml, `include: { local: docs/ci/gitlab-preview.yml }`, and a stage `review`.
#
# `preview` runs the merge request's own code: it takes no variable that is protected, and posts nothing. A merge request
# from a fork runs it in the fork's own project. `preview:comment` runs no code of the merge request but reads its text; it
# needs PREVIEW_TOKEN, a project access token (reporter, scope api) that is masked and protected, so forks and unprotected
# branches do not get it: where it is missing, the report stays an artefact.
preview:
  stage: review
  image: node:26-trixie
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  parallel:
    # And your own.
    matrix:
      - STACK: [dev, controllers, segregated]
  variables:
    GIT_DEPTH: "0"
    PULUMI_VERSION: "3.280.0"
  script:
    - curl -fsSL https://get.pulumi.com | sh -s -- --version "$PULUMI_VERSION"
    - export PATH="$HOME/.pulumi/bin:$PATH"
    - npm ci --no-audit --ignore-scripts
    - git worktree add --detach ../base "$CI_MERGE_REQUEST_DIFF_BASE_SHA"
    - (cd ../base && npm ci --no-audit --ignore-scripts)
    - mkdir -p report
    - ./cloud preview --report --base ../base --limit "$((900000 / ${CI_NODE_TOTAL:-3}))" --output "report/$STACK.md"
  artifacts:
    paths: [report]
    when: always
    expire_in: 30 days

preview:comment:
  stage: review
  image: alpine:3.22
  needs: [preview]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $PREVIEW_TOKEN
      when: always
  variables:
    GIT_STRATEGY: none
  before_script:
    - apk add --no-cache curl jq
  script:
    - |
      url="$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      mark="<!-- openstack-ha preview -->"
      # A header's file: an argument would show in the process list.
      umask 077
      printf 'PRIVATE-TOKEN: %s\n' "$PREVIEW_TOKEN" >/tmp/header
      (echo "$mark"; cat report/*.md) | head -c 990000 | jq -Rs '{body: .}' >/tmp/body.json
      former=$(curl -fsS -H @/tmp/header "$url?per_page=100" |
        jq -r --arg mark "$mark" '[.[] | select(.body | startswith($mark))][0].id // empty')
      curl -fsS -H @/tmp/header -H 'Content-Type: application/json' ${former:+-X PUT} --data @/tmp/body.json \
        "$url${former:+/$former}" >/dev/null
