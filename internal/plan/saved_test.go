package plan_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/assize-iac/assize/internal/plan"
)

const savedPlan = `{"format_version":"1.2","resource_changes":[{"address":"t.x[\"é𝄞\"]","change":{"actions":["delete"]}}]}` + "\r\n"

func inUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestPlansAsSaved(t *testing.T) {
	t.Parallel()
	wrapped := "[command]/tmp/terraform-bin show -json p\r\n" + savedPlan +
		"::debug::Terraform exited with code 0.\n::debug::stdout: {}%0A\n\n::set-output name=exitcode::0\n"
	for name, text := range map[string]string{
		"byte-order mark":   "\ufeff" + savedPlan,
		"UTF-16LE":          inUTF16(binary.LittleEndian, savedPlan),
		"UTF-16BE":          inUTF16(binary.BigEndian, savedPlan),
		"wrapper":           wrapped,
		"wrapper in UTF-16": inUTF16(binary.LittleEndian, wrapped),
	} {
		if p := mustDecode(t, text); string(p.Raw) != savedPlan || p.Digest != mustDecode(t, savedPlan).Digest {
			t.Errorf("%s: read %q with digest %s", name, p.Raw, p.Digest)
		}
	}
}

func TestDamagedPlans(t *testing.T) {
	t.Parallel()
	wide := inUTF16(binary.LittleEndian, savedPlan)
	for _, test := range []struct{ text, want string }{
		{wide[:len(wide)-1], "truncated UTF-16"},
		{wide + "\x00\xd8", "invalid or truncated UTF-16"},
		{wide[2:], "UTF-16 with a byte-order mark"},
		{"[command]terraform-bin show", "the plan is empty"},
		{savedPlan + "::error::Terraform exited with code 1.\n", "error from the CI wrapper"},
		{savedPlan + "[command]terraform-bin show\n" + savedPlan, "text after the plan"},
		{"Warning: old provider\n" + savedPlan, "other output before its JSON"},
		{`{"action_invocations":[{"address":"action.a.b"}]}`, "no address or no type"},
		{`{"resource_drift":[{"change":{"actions":["update"]}}]}`, "without an address"},
	} {
		if _, err := plan.Decode([]byte(test.text)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q: got %v, want %q", test.text, err, test.want)
		}
	}
}

func TestDriftWithoutAddress(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]string{
		`"mode":"managed"`:                             "t.x",
		`"mode":"data","index":0`:                      "data.t.x[0]",
		`"module_address":"module.m[1]","index":"a.b"`: `module.m[1].t.x["a.b"]`,
	} {
		p := mustDecode(t, `{"format_version":"0.2","resource_drift":[{"type":"t","name":"x",`+fields+`,"change":{"actions":["update"]}}]}`)
		if got := p.Drifted[0].Address; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCombineKeepsEverySecret(t *testing.T) {
	t.Parallel()
	with := func(secret string) *plan.Plan {
		return mustDecode(t, oneChangePlan(`"after":{"p":"`+secret+`"},"after_sensitive":{"p":true}`))
	}
	all := plan.Combine([]string{"b", "a"}, []*plan.Plan{with("first-1"), with("second-2")})
	if got := all.Redact("first-1 second-2"); got != "(sensitive) (sensitive)" || len(all.Changes) != 2 || !strings.HasPrefix(string(all.Raw), `[{"path":"a",`) {
		t.Errorf("redacted %q in %s", got, all.Raw)
	}
}
