package supplement_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/plan/supplement"
)

func TestListTypes(t *testing.T) {
	p, err := plan.Decode(estatetest.Plan(t, "app-image"))
	if err != nil {
		t.Fatal(err)
	}
	readOnly, err := supplement.ReadOnly(p, estatetest.Schema(t))
	if err != nil || readOnly["aws_ecs_task_definition"] == nil {
		t.Fatalf("got %v, %v", readOnly, err)
	}

	types := supplement.ListTypes(p)
	for name := range readOnly {
		if !slices.Contains(types, name) {
			t.Errorf("%v lacks %s", types, name)
		}
	}
	if slices.Contains(types, "local_file") {
		t.Errorf("%v has a type without changes", types)
	}
}
