package ci

import (
	"bytes"
	"regexp"
	"text/template"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

const gitHubPipeline = `name: assize
on:
  pull_request:
  push: {branches: [<< printf "%q" .Branch >>]}
  workflow_dispatch:
<<- if .Drift >>
  schedule: [{cron: "17 5 * * *"}] # checks for drift
<<- end >>
permissions: {contents: write, pull-requests: write, id-token: write}
concurrency: assize-${{ github.ref }}-${{ github.event_name == 'schedule' }}
jobs:
  assize:
    uses: assize-iac/assize/.github/workflows/pipeline.yml@<< .Ref >>
    with:
      release: << .Release >>
<<- if ne .Dir "." >>
      directory: << printf "%q" .Dir >>
<<- end >>
      aws-plan-role: ${{ vars.ASSIZE_PLAN_ROLE }}
      aws-apply-role: ${{ vars.ASSIZE_APPLY_ROLE }}
    secrets:
      plan-key: ${{ secrets.ASSIZE_PLAN_KEY }}
      plan-env: ${{ secrets.ASSIZE_PLAN_ENV }}
      apply-env: ${{ secrets.ASSIZE_APPLY_ENV }}
`

const gitLabPipeline = `include:
  - remote: https://raw.githubusercontent.com/assize-iac/assize/<< .Ref >>/actions/gitlab/assize.yml
variables:
  RELEASE_OF_ASSIZE: << .Release >>
<<- if ne .Dir "." >>
  STACKS_DIRECTORY: << printf "%q" .Dir >>
<<- end >>
assize-apply:
  when: manual # on_success applies each merge unattended
<<- if .Drift >>
assize-drift: {extends: .assize-drift} # needs a pipeline schedule
<<- end >>
`

// A Pipeline is the CI configuration that assize init writes.
type Pipeline struct {
	Service string
	Version string // of this program
	Branch  string
	Dir     string
	Drift   bool
}

// Ref returns the tag of the running release, or the default branch for another build.
func (p Pipeline) Ref() string {
	if m := regexp.MustCompile(`^v?(\d+\.\d+\.\d+)$`).FindStringSubmatch(p.Version); m != nil {
		return "v" + m[1]
	}
	return "main"
}

// Release returns the URL of the archives that go with [Pipeline.Ref].
func (p Pipeline) Release() string {
	const releases = "https://github.com/assize-iac/assize/releases/"
	if p.Ref() == "main" {
		return releases + "latest/download"
	}
	return releases + "download/" + p.Ref()
}

// Render returns the file's path in the checkout, and its content.
func (p Pipeline) Render() (path string, content []byte, err error) {
	var text string
	switch p.Service {
	case gitHub:
		path, text = ".github/workflows/assize.yml", gitHubPipeline
	case gitLab:
		path, text = ".gitlab-ci.yml", gitLabPipeline
	default:
		return "", nil, problem.New(api.Invalid, "invalid --ci %.50q: must be github or gitlab", p.Service).WithHint("for other services, see docs/guides/ci.md")
	}

	var out bytes.Buffer
	err = template.Must(template.New(path).Delims("<<", ">>").Parse(text)).Execute(&out, p)
	return path, out.Bytes(), err
}
