package providerhost

import (
	"strings"
	"testing"
)

func TestParseProcessArguments(t *testing.T) {
	for data, want := range map[string]string{
		"\x03|||/bin/tofu|||tofu||a=b|KEY=1|TF_REATTACH_PROVIDERS={}||ptr_munge=|": "KEY=1 TF_REATTACH_PROVIDERS={}",
		"\x02|||/bin/tofu|tofu|-chdir=a|TF_REATTACH_PROVIDERS={}|":                 "",
		"\x01|||/bin/tofu|tofu|": "",
		"\x09|||/bin/tofu|tofu|": "",
		"\x01":                   "",
	} {
		got, err := parseProcessArguments([]byte(strings.ReplaceAll(data, "|", "\x00")))
		if strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v", data, got, err)
		}
	}
}
