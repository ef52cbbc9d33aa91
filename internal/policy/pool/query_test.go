//go:build integration

package pool_test

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/pool"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestQuery checks that a query's result or error comes back from the child.
func TestQuery(t *testing.T) {
	t.Parallel()
	engines := []policy.Engine{pool.New(cueengine.New(), pool.Limits{})}
	document := []byte(`{"serial": 7, "resources": [{"addr": "a"}]}`)
	got, err := policy.Query(engines, api.CUE, `[for r in resources {strings.ToUpper(r.addr)}]`, document)
	if err != nil || string(got) != `["A"]` {
		t.Errorf("%s, %v", got, err)
	}
	_, err = policy.Query(engines, api.CUE, `serial + "x"`, document)
	if problem.Code(err) != api.Invalid || !strings.Contains(err.Error(), "query:1:1") || problem.Hint(err) == "" {
		t.Errorf("%v", err)
	}
	if _, err := policy.Query(nil, api.CUE, `serial`, document); err == nil {
		t.Error("Query succeeded without an engine")
	}
}

// TestQueryBombs checks that each one fails in time.
func TestQueryBombs(t *testing.T) {
	t.Parallel()
	limits := pool.Limits{Memory: 192 << 20, CPU: time.Second, Wall: 3 * time.Minute}
	engines := []policy.Engine{pool.New(cueengine.New(), limits)}
	for name, query := range map[string]string{
		"loops":   `len([for a in list.Range(0, 100000, 1) for b in list.Range(0, 100000, 1) {a * b}])`,
		"repeat":  `strings.Repeat("x", 1000000000000)`,
		"power":   `math.Pow(7, 300000000)`,
		"nesting": strings.Repeat("(", 1000000),
		"large":   `strings.Repeat("x", 16 * 1024 * 1024)`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := policy.Query(engines, api.CUE, query, []byte(`{}`))
			if err == nil || strings.Contains(err.Error(), "judge") || strings.Contains(err.Error(), "polic") {
				t.Errorf("%d bytes, %v", len(got), err)
			}
			t.Log(err)
		})
	}
}
