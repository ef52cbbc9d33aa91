package setup

import (
	"strings"
	"testing"
)

const strictServer = `
-- ops/repos.yaml --
repos: [{id: /.*/, branch: /^live$/, plan_requirements: [approved], apply_requirements: [mergeable, undiverged, signed]}]`

func expectParts(t *testing.T, name, got string, parts ...string) {
	t.Helper()
	for _, want := range parts {
		if !strings.Contains(got, want) {
			t.Errorf("%s: no %q in\n%s", name, want, got)
		}
	}
}

func TestUnreadFileKeepsServerRequirements(t *testing.T) {
	const file = "-- ops/atlantis.yaml --\n"
	for name, files := range map[string]string{
		"syntax":        file + "projects: [",
		"duplicate key": file + "version: 3\nprojects: []\nprojects: []",
		"type":          file + "version: 3\nprojects: net",
		"version":       file + "version: 4\nprojects: [{dir: net}]",
		"no dir":        file + "version: 3\nprojects: [{name: net}]",
		"step":          file + "version: 3\nworkflows: {w: {plan: {steps: [{run: a, description: b}]}}}",
		"size":          file + strings.Repeat("#", maxFileSize),
		"another name":  "-- atlantis-prod.yaml --\nprojects: [",
		"second file":   file + "projects: [\n-- atlantis.yaml --\nversion: 3\nprojects: [{dir: net}]",
		"unrecognised":  file + "{{ template }}",
	} {
		expectParts(t, name, describeCheckout(t, files+strictServer+twoStacks),
			"require_approval: true", "require_approvals: 1", "require_up_to_date: true", "live: - '**'", "signed has no equivalent")
	}
}

func TestUnreadFileKeepsOwnRequirements(t *testing.T) {
	for files, want := range map[string][]string{
		"-- ops/atlantis.yaml --\nprojects: [{dir: [], apply_requirements: [undiverged]}, 1, {plan_requirements: [approved]}]": {
			"require_up_to_date: true", "require_approval: true", "repos.yaml was not read"},
		"-- ops/digger.yml --\nprojects: [{layer: x, apply_requirements: [undiverged]}]": {
			"require_up_to_date: true"},
		"-- ops/digger.yml --\nprojects: x\ngenerate_projects: {terragrunt_parsing: {defaultApplyRequirements: [undiverged]}}": {
			"require_up_to_date: true"},
		"-- ops/digger.yml --\nprojects: [": {
			"require_approvals: 1"},
		"-- net/.terrateam/config.yml --\ndirs: [": {
			"require_all_checks: true"},
		"-- net/.terrateam/config.yml --\ndirs: x\napply_requirements: {checks: [{approved: {enabled: true, count: 3}}]}": {
			"require_approvals: 3"},
		"-- net/.terrateam/config.yml --\ndirs: x\naccess_control: {policies: [{plan: ['team:dev'], apply: ['team:ops']}]}": {
			"allowed_teams: - ops", "require_approval: true"},
		"-- stackorder.yaml --\napply: {colour: red, require_approvals: 2}": {
			"require_approvals: 2", "apply.colour"},
		"-- net/.stackorder.yaml --\napply: {allowed_teams: [ops], colour: red}": {
			"allowed_teams: [ops]", "apply.colour"},
		"-- repos.yaml --\nrepos:\n%{ for id in ids }\n- {id: ${id}, apply_requirements: [approved]}": {
			"repos.yaml: has Atlantis requirements"},
	} {
		expectParts(t, files, describeCheckout(t, files+twoStacks), want...)
	}
}

func TestUnreadFileAllowsNoExemption(t *testing.T) {
	const files = "-- ops/atlantis.yaml --\nprojects: [\n-- digger.yml --\nprojects: [{dir: net}]"
	got := describeCheckout(t, files+strictServer+twoStacks)
	expectParts(t, "a project of another tool", got, "{local net/terraform.tfstate 1 approval, up to date, approval to plan}")
}
