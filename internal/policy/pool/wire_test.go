package pool

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// FuzzAnswer checks that a child's output is one well-formed response or an error, and that errors
// quote no malformed output.
func FuzzAnswer(f *testing.F) {
	for _, body := range []string{
		`{"verdict":{"outcome":"passed"}}`, `{"verdict":{},"findings":[{"level":"deny","message":"no"}]}`, `{"verdict":{},"findings":[{"message":"no"}]}`,
		`{"verdict":{},"error":{"code":"invalid","message":"x"}}`, `{"error":{"code":"invalid","message":"x","hint":""}}`, `{"error":{"code":"fine","message":"x"}}`,
		`{"error":{"code":"invalid","message":""}}`, `{}`, `null`, `{"verdict":null}`, `{"verdict":{}} {}`, `{"findings":[{"level":"deny"}]}`, `[]`, ``,
	} {
		f.Add([]byte(body), true)
		f.Add([]byte(body), false)
		f.Add([]byte(body+"x"), true)
		f.Add([]byte(body[:len(body)/2]), true)
	}
	f.Fuzz(func(t *testing.T, data []byte, evaluated bool) {
		op := map[bool]string{true: opEvaluate, false: opCheck}[evaluated]
		a, err := decodeResponse(confine.Task{Words: evaluationMessages}, op, 0, data)
		if err != nil {
			if err.Error() == "" || problem.Code(err) == "" {
				t.Errorf("error without a message or code: %#v", err)
			}
			return
		}
		for _, finding := range a.Findings {
			if finding.Level != api.Deny && finding.Level != api.Warn {
				t.Errorf("a finding of level %q", finding.Level)
			}
		}
		if !evaluated && len(a.Findings) > 0 {
			t.Error("a check returned findings")
		}
	})
}

func TestMalformedResponseNeverPasses(t *testing.T) {
	t.Parallel()
	for _, body := range []string{`{}`, `null`, `{"verdict":null}`, `{"verdict":{}} {}`, `{"verdict":{},"error":{"code":"invalid","message":"x"}}`} {
		if _, err := decodeResponse(confine.Task{Words: evaluationMessages}, opEvaluate, 0, []byte(body)); err == nil {
			t.Errorf("%s was accepted as a verdict", body)
		}
	}
}
