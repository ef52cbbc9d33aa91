package compare_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func TestUncoveredInEstate(t *testing.T) {
	t.Parallel()
	const main = estatetest.App + "/main.tf"
	for name, tt := range map[string]struct {
		shown, now string
		edit       estatetest.Edit // of the code behind the second plan
		uncovered  string
	}{
		"a tag while the database's time advances":  {shown: "data-tag-1", now: "data-tag-2"},
		"a tag while the package is built again":    {shown: "app-tag-1", now: "app-tag-2"},
		"a destroy while the time advances":         {shown: "data-destroy-database-1", now: "data-destroy-database-2"},
		"a new queue after an edit of the function": {shown: "app-own-arn", now: "app-own-arn", edit: estatetest.Replace(main, "128", "256")},
		"a destroy after a resize, and an edited queue": {
			shown: "data-destroy-database-1", now: "data-destroy-database-resized",
			uncovered: "module.database.aws_db_instance.this[0] module.orders.aws_sqs_queue.this[0]",
		},
		"a new group whose module now opens port 22": {
			shown: "network-add-group", now: "network-add-group-ssh",
			uncovered: "module.bastion.aws_security_group.this[0] module.database_group.aws_security_group.this[0] " +
				"module.service_group.aws_security_group.this[0] module.web_group.aws_security_group.this[0]",
		},
		"a variable inside an unknown document": {
			shown: "app-own-arn", now: "app-own-arn", edit: estatetest.Replace(main, `"debug"`, `"trace"`),
			uncovered: "module.api.aws_ecs_task_definition.this[0]",
		},
		"an action inside an unknown policy": {
			shown: "app-own-arn", now: "app-own-arn", edit: estatetest.Replace(main, "sns:Publish", "sns:*"),
			uncovered: "module.api.module.task_role.aws_iam_policy.this[0]",
		},
		"a release whose neighbour has scaled": {shown: "releases-untouched", now: "releases-autoscaled"},
		"the revert of a hand edit":            {shown: "releases-autoscaled", now: "releases-hand-edit", uncovered: "kubernetes_deployment_v1.worker"},
		"a new password in place of a new tag": {shown: "releases-image", now: "releases-rotate", uncovered: "module.orders.helm_release.this"},
		"another packaging command": {
			shown: "app-tag-1", now: "app-tag-2", edit: estatetest.Replace("modules/function/main.tf", "package.py build", "other.py build"),
			uncovered: "module.thumbnails.null_resource.archive[0]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var edits []estatetest.Edit
			if tt.edit != nil {
				edits = append(edits, tt.edit)
			}
			found := compare.Uncovered(estatetest.Supplemented(t, tt.shown), estatetest.Supplemented(t, tt.now, edits...), compare.Inputs{SameFiles: true})
			var addresses []string
			for _, c := range found.Changes {
				addresses = append(addresses, c.Addr)
			}
			if got := strings.Join(addresses, " "); got != tt.uncovered || found.Equal != (got == "") {
				t.Errorf("uncovered: %q, want %q\n%s", got, tt.uncovered, renderDiff(t, found))
			}
		})
	}
}

func TestEstatePlansCoverThemselves(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"network-create", "data-create", "app-create", "app-release", "data-rotate-password",
		"cluster-script", "roles-rotate", "releases-create", "releases-image", "releases-manifest", "releases-retire",
	} {
		p := estatetest.Supplemented(t, name)
		if found := compare.Uncovered(p, p, compare.Inputs{SameFiles: true}); !found.Equal {
			t.Errorf("%s:\n%s", name, renderDiff(t, found))
		}
	}
}
