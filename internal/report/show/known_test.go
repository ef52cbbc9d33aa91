package show_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/review/reviewtest"
	"github.com/assize-iac/assize/internal/report/show"
)

func TestKnownValuesBesideUnknownOnes(t *testing.T) {
	var unknown []string
	for i := range 30 {
		unknown = append(unknown, fmt.Sprintf(`"a%d":true`, i))
	}
	p, err := plan.Decode([]byte(`{"format_version":"1.2","planned_values":{},
		"output_changes":{"net":{"actions":["create"],"after":{"name":"core"},"after_unknown":{"id":true}}},
		"resource_changes":[{"address":"t.x","mode":"managed","type":"t","name":"x",
		"change":{"actions":["delete","create"],"before":{"size":1},"after":{"size":2},"after_unknown":{` + strings.Join(unknown, ",") + `}}}]}`))
	var out strings.Builder
	if err == nil {
		err = show.Plan(&out, p, show.Options{})
	}
	for _, want := range []string{"size = 1 → 2", `name = "core"`, "id = (known after apply)"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("want %q, got %v:\n%s", want, err, &out)
		}
	}
}

func TestEveryChangeIsPrinted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := reviewtest.Generate(t)
		var out strings.Builder
		if err := show.Plan(&out, c.Plan, show.Options{Full: rapid.Bool().Draw(t, "full")}); err != nil {
			t.Fatal(err)
		}
		c.Check(t, "the terminal", out.String())
	})
}
