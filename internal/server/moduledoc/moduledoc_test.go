package moduledoc

import (
	"slices"
	"strings"
	"testing"
)

func TestAdd(t *testing.T) {
	var m Module
	for _, f := range [][2]string{
		{"./readme.md", "# Network\n<script>1</script>\n\n[a](javascript:1)\n\n| a |\n|--:|\n| b |\n"},
		{"main.tf", "\ufeffvariable \"zones\" {\n type = list(string)\n description = <<-E\n  Where\n  E\n}\nvariable key {\n default = \"hidden\"\n sensitive = true\n}\n"},
		{"out.tf.json", `{"output": {"id": {"value": "${a.b}", "description": "Its ID"}}}`},
		{"modules/inner/main.tf", `variable "inner" {}`},
		{"broken.tf", "variable {"},
		{"deep.tf", "a = " + strings.Repeat("(", 50_000)},
		{"large.tofu", strings.Repeat("#", fileMax+1)},
	} {
		if err := m.Add(f[0], strings.NewReader(f[1])); err != nil {
			t.Fatal(err)
		}
	}

	want := []Value{{Name: "key", Default: "(sensitive)", Sensitive: true}, {Name: "zones", Description: "Where\n", Type: "list(string)"}, {Name: "id", Description: "Its ID"}}
	if got := slices.Concat(m.Inputs, m.Outputs); !slices.Equal(got, want) || len(m.Unread) != 3 {
		t.Errorf("got %+v without %q, want %+v", got, m.Unread, want)
	}
	if !strings.Contains(m.Readme, "<h1>Network") || !strings.Contains(m.Readme, "<td>b") || strings.Contains(m.Readme, "script") {
		t.Errorf("got the README %s", m.Readme)
	}
}
