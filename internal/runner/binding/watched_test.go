//go:build unix

package binding

import (
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

func TestWatchedPathsBindAPlan(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app/main.tf": `
resource "terraform_data" "release" {
  input = { chart = "../charts/app", build_dir = "image", context = "." }
  provisioner "local-exec" {
    command = "ls ../manifests"
  }
}`,
		".gitignore":                "*.tgz",
		"app/image/Dockerfile":      "",
		"charts/app/Chart.yaml":     "",
		"charts/app/values.yaml":    "",
		"charts/library/helper.tpl": "",
		"config/a.json":             "",
		"manifests/a.yaml":          "",
	}
	for _, tc := range []struct {
		name     string
		applying bool // the command has begun to apply other stacks before the file is written
		written  string
		want     string
	}{
		{name: "an edited file", written: "charts/app/Chart.yaml", want: "../charts/app/Chart.yaml changed"},
		{name: "an added file", written: "charts/app/job.yaml", want: "../charts/app/job.yaml added"},
		{name: "a linked directory", written: "charts/library/helper.tpl", want: "../charts/app/library/helper.tpl changed"},
		{name: "a directory inside the stack", written: "app/image/Dockerfile", want: "image/Dockerfile changed"},
		{name: "a command's directory", written: "manifests/a.yaml", want: "../manifests/a.yaml changed"},
		{name: "a pattern of the watch setting", written: "config/new.json", want: "../config/new.json added"},
		{name: "an absent file of the watch setting", written: "absent.txt", want: "../absent.txt added"},
		{name: "a file outside the pattern", written: "config/notes.txt"},
		{name: "an ignored file", written: "charts/app/dependency.tgz"},
		{name: "a report in the stack's directory", written: "app/summary.txt"},
		{name: "another stack's state", written: "config/state.json"},
		{name: "a tracked file that another stack writes", written: "charts/app/values.yaml"},
		{name: "an untracked file that an apply may have written", applying: true, written: "charts/app/opaque.txt"},
		{name: "a tracked file during an apply", applying: true, written: "charts/app/Chart.yaml", want: "../charts/app/Chart.yaml changed"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, files, "config/*.json", "absent.txt")
			c.Written = func() []string { return []string{"config/state.json", "charts/app/values.yaml"} }
			c.FirstApply = &FirstApply{}
			c.run("ln -s ../library charts/app/library; git add -A")
			planned := c.mustBind(&plan.Plan{}, "")

			if tc.applying {
				c.FirstApply.Begin()
			}
			c.run("echo new >" + tc.written)
			if tc.want != "" {
				tc.want = fileChanged + tc.want
			}
			c.checkRefusals(planned, tc.want)
		})
	}
}
