package plan_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func describeDrift(all []api.Drift) string {
	var texts []string
	for _, d := range all {
		texts = append(texts, d.Address+" "+strings.Join(d.Attributes, ","))
	}
	return strings.Join(texts, "; ")
}

func TestDriftInEstate(t *testing.T) {
	t.Parallel()
	const capacity = "module.carts.aws_dynamodb_table.this[0] read_capacity"
	const replicas = "kubernetes_deployment_v1.worker spec[0].replicas"
	for name, want := range map[string]struct{ drift, ignored string }{
		"network-untouched":    {},
		"data-untouched":       {},
		"app-untouched":        {},
		"network-console-edit": {drift: "module.vpc.aws_vpc.this[0] tags.Ticket,tags_all.Ticket"},
		"data-autoscaled":      {ignored: capacity},
		"data-console-edit": {
			drift:   "module.database.aws_db_instance.this[0] instance_class; module.orders.aws_sqs_queue.this[0] visibility_timeout_seconds",
			ignored: capacity,
		},
		"roles-rotated":       {},
		"releases-untouched":  {},
		"releases-autoscaled": {ignored: replicas},
		"releases-hand-edit":  {drift: "kubernetes_deployment_v1.worker spec", ignored: replicas},
	} {
		p := estatetest.Supplemented(t, name)
		if got := describeDrift(p.Drift()); got != want.drift {
			t.Errorf("%s: the drift is %q, want %q", name, got, want.drift)
		}
		if got := describeDrift(p.IgnoredChanges()); got != want.ignored {
			t.Errorf("%s: the ignored changes are %q, want %q", name, got, want.ignored)
		}
	}
}

func TestRefreshOnlyPlanShowsReadOnlyChanges(t *testing.T) {
	t.Parallel()
	const want = "module.database.aws_db_instance.this[0] latest_restorable_time"
	p := estatetest.Supplemented(t, "data-untouched")
	if got := describeDrift(p.RecordedChanges()); got != "" {
		t.Errorf("an ordinary plan shows %q", got)
	}
	p.Flags.RefreshOnly = true
	if got := describeDrift(p.RecordedChanges()); got != want {
		t.Errorf("a refresh-only plan shows %q, want %q", got, want)
	}

	p.Supplement.ReadOnly = nil
	if got := describeDrift(p.OutsideChanges()); got != want {
		t.Errorf("without a schema, the drift is %q, want %q", got, want)
	}
}
