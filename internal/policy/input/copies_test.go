package input_test

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
)

// One attribute is marked and another of the same resource holds the same value.
func TestCopiesWithinAResource(t *testing.T) {
	t.Parallel()
	from := input.Provenance{Kind: api.ManualRun, Source: api.InputSource{RepositoryID: "cfg_1", WorkingDirectory: "."}, Subject: api.InputSubject{ID: "s"}}
	for _, test := range []struct{ secret, other, expressions, want string }{
		{"0", `"0"`, ``, `null`},
		{"0", `"10.0.0.0/8"`, ``, `"10.0.0.0/8"`},
		{"postgres", `"db://admin:postgres@host"`, ``, `null`},
		{"postgres", `"postgres"`, `"other":{"references":["local.engine"]}`, `"postgres"`},
		{"k3y-abc", `"k3y-abc"`, `"other":{"references":["t.y.output"]}`, `null`},
		{"k3y-abc", `"k3y-abc"`, `"other":{"references":["var.hidden"]}`, `null`},
		{"k3y-abc", `"k3y-abc"`, `"other":{"references":["var.plain"]}`, `"k3y-abc"`},
		{"k3y-abc", `[{"set":"k3y-abc"}]`, `"other":[{"set":{"constant_value":"k3y-abc"}}]`, `[{"set":"k3y-abc"}]`},
		{"k3y-abc", `[{"computed":"k3y-abc","set":1}]`, `"other":[{"set":{"constant_value":1}}]`, `[{"computed":null,"set":1}]`},
		{"k3y-abc", `[{"computed":"k3y-abc"}]`, `"other":[{}]`, `[{"computed":null}]`},
	} {
		p, err := plan.Decode(fmt.Appendf(nil, `{"resource_changes":[{"address":"t.x[0]","provider_name":"p",
			"change":{"actions":["create"],"after":{"secret":%q,"other":%s},"after_sensitive":{"secret":true}}}],
			"configuration":{"root_module":{"variables":{"plain":{},"hidden":{"sensitive":true}},
			"resources":[{"address":"t.x","expressions":{%s}}]}}}`, test.secret, test.other, test.expressions))
		if err != nil {
			t.Fatal(err)
		}
		in, err := input.Build(input.Assize(), p, from, input.Bounds{})
		if err != nil {
			t.Fatal(err)
		}
		got := plan.Quote(in.Document.ResourceChanges[0].Change.After)
		if got != `{"other":`+test.want+`,"secret":null}` || (len(in.Notes) > 0) != (test.want != test.other) {
			t.Errorf("%+v: got %s, notes %q", test, got, in.Notes)
		}
	}
}
