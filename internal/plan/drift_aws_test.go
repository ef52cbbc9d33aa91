package plan_test

import (
	"os"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

// The fixture is part of a plan made with AWS provider 6.46.0 right after an apply to moto. Its role,
// policy, route table, security group and bucket each mirror a separate resource.
func TestOutsideChangesOfAWS(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile("testdata/drift/aws-after-apply.json")
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct{ old, new, want string }{
		"unchanged":          {},
		"foreign attachment": {`"attachment_count":1`, `"attachment_count":2`, "aws_iam_policy.assets attachment_count"},
		"detached role":      {`"policy_arn":`, `"roles":["a","b"],"policy_arn":`, "aws_iam_policy.assets attachment_count"},
		"foreign policy":     {`"managed_policy_arns":["`, `"managed_policy_arns":["admin","`, "aws_iam_role.app managed_policy_arns"},
		"foreign network":    {`"cidr_blocks":["0.0.0.0/0"`, `"cidr_blocks":["192.0.2.0/24"`, "aws_security_group.outbound egress"},
	} {
		p, err := plan.Decode([]byte(strings.ReplaceAll(string(data), tc.old, tc.new)))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, d := range p.OutsideChanges() {
			got = append(got, d.Address+" "+strings.Join(d.Attributes, ","))
		}
		if got := strings.Join(got, "; "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
