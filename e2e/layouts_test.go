//go:build e2e

package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

// An environmentLayout is one way to arrange the environments dev, staging and prod. Each has app, and all but staging have dns.
type environmentLayout struct {
	name    string
	files   firstFiles // without the modules
	prodApp string     // the key of app in production
}

var environmentLayouts = []environmentLayout{
	{name: "directories", files: listDirectoryFiles, prodApp: "envs/prod/app"},
	{name: "instances", files: listInstanceFiles, prodApp: "app:prod"},
	{name: "terragrunt", files: listUnitFiles, prodApp: "live/prod/app"},
}

// layoutStacks has the names of the stacks' states.
var layoutStacks = []string{"dev/app", "staging/app", "prod/app", "dev/dns", "prod/dns"}

const layoutSettings = `tool: tofu
environments:
  - name: dev
    stacks: [%[1]s/dev]
  - name: staging
    stacks: [%[1]s/staging]
  - name: prod
    stacks: [%[1]s/prod]
`

const layoutRootModule = `terraform {
  backend "s3" {%s}
}
variable "environment" { default = %q }
module "this" {
  source      = %q
  environment = var.environment
}
`

// listDirectoryFiles also has a shared environment, which comes first and which no release changes.
func listDirectoryFiles(aws *moto.Server) map[string]string {
	const shared = "environments:\n  - name: shared\n    stacks: [global]\n    shared: true\n"
	files := map[string]string{
		"assize.yaml":    strings.Replace(fmt.Sprintf(layoutSettings, "envs"), "environments:\n", shared, 1),
		"global/main.tf": fmt.Sprintf("terraform {\n  backend \"s3\" {%s}\n}\noutput \"zone\" { value = \"example\" }\n", formatS3Backend(aws, "global")),
	}
	for _, name := range layoutStacks {
		environment, component, _ := strings.Cut(name, "/")
		files["envs/"+name+"/main.tf"] = fmt.Sprintf(layoutRootModule, formatS3Backend(aws, name), environment, "../../../modules/"+component)
	}
	return files
}

func listInstanceFiles(aws *moto.Server) map[string]string {
	files := map[string]string{
		"assize.yaml": `tool: tofu
environments: [dev, staging, prod]
backend_config: ["key={{ .Instance }}/{{ .Path }}"]
env:
  TF_VAR_environment: "{{ .Instance }}"
`,
		"app/.assize.yaml": "instances: [dev, staging, prod]\n",
		"dns/.assize.yaml": "instances: [dev, prod]\n",
	}
	for _, component := range []string{"app", "dns"} {
		files[component+"/main.tf"] = fmt.Sprintf(layoutRootModule, formatS3Backend(aws, "unused"), "unset", "../modules/"+component)
	}
	return files
}

const layoutUnit = `terraform { source = "../../../modules/%s" }
inputs = { environment = %q }
generate "backend" {
  path      = "backend.tf"
  if_exists = "overwrite"
  contents  = <<END
terraform {
  backend "s3" {%s}
}
END
}
`

func listUnitFiles(aws *moto.Server) map[string]string {
	files := map[string]string{"assize.yaml": fmt.Sprintf(layoutSettings, "live") + "terragrunt: {enabled: true}\n"}
	for _, name := range layoutStacks {
		environment, component, _ := strings.Cut(name, "/")
		files["live/"+name+"/terragrunt.hcl"] = fmt.Sprintf(layoutUnit, component, environment, formatS3Backend(aws, name))
	}
	return files
}

// The postcondition of layoutModule reads a value that is unknown in a plan, so only the apply fails.
const layoutModule = `variable "environment" {}
resource "terraform_data" "release" {
  input = "release-%[1]d"
  lifecycle {
    postcondition {
      condition     = "${var.environment} ${self.output}" != "%[2]s release-%[1]d"
      error_message = "The release does not start."
    }
  }
}
`

func formatModule(component string, release int, failsIn string) map[string]string {
	return map[string]string{"modules/" + component + "/main.tf": fmt.Sprintf(layoutModule, release, failsIn)}
}

// firstFiles returns the files of a repository's first commit, whose states are in aws.
type firstFiles func(aws *moto.Server) map[string]string

// A promoter takes changes, which are edited files, from a branch into the environments.
type promoter interface {
	// release applies a change everywhere.
	release(change map[string]string)
	// failInDev tries the same, and expects the failure of one stack.
	failInDev(change map[string]string)
	// hotfix applies a change only to a stack of production, although dev has failed.
	hotfix(change map[string]string, key string)
}

// forEachLayout runs a release, a release that fails in dev and a hotfix in each layout.
func forEachLayout(t *testing.T, start func(t *testing.T, files firstFiles) (promoter, *moto.Server)) {
	for _, l := range environmentLayouts {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			p, aws := start(t, func(aws *moto.Server) map[string]string {
				files := l.files(aws)
				checkSettingsSize(t, files)
				maps.Copy(files, formatRelease(0, "nowhere"))
				return files
			})

			p.release(formatRelease(1, "nowhere"))
			expectReleases(t, aws, "dev/app=1 staging/app=1 prod/app=1 dev/dns=1 prod/dns=1")

			// The postcondition fails after the update, so dev's state has the release. Production gets no part of it.
			p.failInDev(formatRelease(2, "dev"))
			expectReleases(t, aws, "dev/app=2 staging/app=1 prod/app=1 dev/dns=2 prod/dns=1")

			p.hotfix(formatModule("app", 3, "dev"), l.prodApp)
			expectReleases(t, aws, "dev/app=2 staging/app=1 prod/app=3 dev/dns=2 prod/dns=1")
		})
	}
}

// formatRelease returns both modules. app fails in one environment.
func formatRelease(release int, failsIn string) map[string]string {
	files := formatModule("app", release, failsIn)
	maps.Copy(files, formatModule("dns", release, "nowhere"))
	return files
}

func checkSettingsSize(t *testing.T, files map[string]string) {
	const linesMax = 15
	lines := 0
	for name, content := range files {
		if strings.HasSuffix(name, "assize.yaml") {
			lines += strings.Count(content, "\n")
		}
	}
	t.Logf("%d lines of settings", lines)
	if lines > linesMax {
		t.Errorf("the settings have %d lines, want at most %d", lines, linesMax)
	}
}

var storedRelease = regexp.MustCompile(`"value": ?"release-(\d)"`)

// expectReleases compares the release in each stack's state. A stack without a state has "none".
func expectReleases(t *testing.T, aws *moto.Server, want string) {
	t.Helper()
	var found []string
	for _, name := range layoutStacks {
		release := "none"
		state, _ := aws.Object("states", name) // a missing state shows in the comparison
		if m := storedRelease.FindStringSubmatch(state); m != nil {
			release = m[1]
		}
		found = append(found, name+"="+release)
	}
	if got := strings.Join(found, " "); got != want {
		t.Fatalf("the states have %s, want %s", got, want)
	}
}
