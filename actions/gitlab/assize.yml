# Plans merge requests and applies merges for the pipelines that earlier releases wrote (docs/reference/ci.md#earlier-pipelines).
# A project with jobs of its own needs the workflow: rules that assize init --ci gitlab --dry-run prints.
variables:
  ASSIZE_TOOL_DOWNLOAD: "true"

.assize:
  image: buildpack-deps:bookworm-scm
  variables:
    GIT_SUBMODULE_STRATEGY: recursive
    XDG_CACHE_HOME: $CI_PROJECT_DIR/.assize-ci/cache
  # GitLab gives a maintainer's merge request the protected caches, so it needs a key of its own.
  # The variable is empty in other pipelines.
  cache:
    key: assize-cache$CI_MERGE_REQUEST_PROJECT_ID
    paths: [.assize-ci/cache/assize]
  artifacts:
    when: always
    access: developer
    expire_in: 7 days
    paths: [.assize-ci/*.age, .assize-ci/comment.md]

.assize-install: &install |
  if ! command -v assize; then
    assize_bin=$(mktemp -d)
    assize_archive=assize_linux_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/').tar.gz
    (cd "$assize_bin" &&
      curl -fsSL --retry 5 -O "$RELEASE_OF_ASSIZE/$assize_archive" -O "$RELEASE_OF_ASSIZE/checksums.txt" &&
      sha256sum --check --ignore-missing checksums.txt && tar xzf "$assize_archive" assize) || exit 1
    export PATH="$assize_bin:$PATH"
  fi

assize-plan:
  extends: .assize
  stage: test
  rules:
    - if: $CI_MERGE_REQUEST_IID
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE != "schedule"
  resource_group: assize-$CI_COMMIT_REF_SLUG
  script:
    - *install
    - assize ci plan -C "${STACKS_DIRECTORY:-.}"
  artifacts:
    reports:
      terraform: .assize-ci/terraform.json
      codequality: .assize-ci/codequality.json

assize-apply:
  extends: .assize
  stage: deploy
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE != "schedule"
  when: manual
  allow_failure: false
  interruptible: false
  environment: production
  resource_group: assize-$CI_COMMIT_REF_SLUG
  script:
    - *install
    - assize ci apply -C "${STACKS_DIRECTORY:-.}"

.assize-drift:
  extends: .assize
  stage: test
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    - *install
    - assize drift -C "${STACKS_DIRECTORY:-.}" --all --lock=false
