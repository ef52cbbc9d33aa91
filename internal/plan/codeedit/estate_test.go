package codeedit_test

import (
	"os"
	"path"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// readEstate returns the stack of a recording, and the files that the recording edits.
func readEstate(t *testing.T, r estatetest.Recording, p *plan.Plan) (codeedit.Stack, codeedit.Former) {
	t.Helper()
	base, head := estatetest.Dir(t), estatetest.Checkout(t, r.Edits...)
	read := func(root, name string) []byte {
		content, _ := os.ReadFile(path.Join(root, name)) // nil for a new file
		return content
	}
	s := codeedit.Stack{
		Sources:   tfconfig.Sources{},
		Dirs:      map[string]string{"": r.Stack},
		Read:      func(name string) []byte { return read(head, name) },
		IsVarFile: func(string) bool { return false },
	}
	for _, m := range p.Modules { // a parent comes first
		key := strings.ReplaceAll(m.Address, "module.", "")
		parent := key[:max(0, strings.LastIndexByte(key, '.'))]
		s.Dirs[key] = path.Join(s.Dirs[parent], m.Source)
	}

	former := codeedit.Former{}
	for key, dir := range s.Dirs {
		entries, err := os.ReadDir(path.Join(head, dir))
		if err != nil {
			t.Fatal(err)
		}
		s.Sources[key] = map[string][]byte{}
		for _, e := range entries {
			if name := path.Join(dir, e.Name()); tfconfig.IsConfiguration(path.Base(name)) {
				s.Sources[key][e.Name()] = read(head, name)
				if string(read(base, name)) != string(read(head, name)) {
					former[name] = read(base, name)
				}
			}
		}
	}
	return s, former
}

func TestRecordedPlans(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]map[string][]string{
		"app-image":         {},
		"app-tag-1":         {},
		"network-add-group": {},
		"app-own-arn": {
			"module.api.aws_ecs_task_definition.this[0]":         {`- LOG_LEVEL = "info"`, `+ LOG_LEVEL = "debug"`, "+ REFUNDS_QUEUE = module.refunds.arn"},
			"module.api.module.task_role.aws_iam_policy.this[0]": {`+ { actions = ["sqs:ReceiveMessage"], resources = [module.refunds.arn] },`},
		},
	} {
		p, err := plan.Decode(estatetest.Plan(t, name))
		if err != nil {
			t.Fatal(err)
		}
		diffs := codeedit.Show(codeedit.Find(readEstate(t, estatetest.Find(t, name), p)), p, p.Redact)

		got := map[string][]string{}
		for _, item := range review.Items(p, nil, review.Options{CodeDiffs: diffs}) {
			inCode := false
			for _, row := range item.Rows(review.TextOptions{}) {
				inCode = strings.Contains(row.Text, "(code at ") || inCode && strings.HasPrefix(row.Text, " ")
				if inCode && (row.Op == '+' || row.Op == '-') {
					got[item.Address] = append(got[item.Address], string(row.Op)+" "+strings.Join(strings.Fields(row.Text), " "))
				}
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
