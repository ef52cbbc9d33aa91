package specdir

import (
	"testing"
)

func TestGained(t *testing.T) {
	t.Parallel()
	block := func(name, version string) string {
		return "provider \"registry.opentofu.org/" + name + "\" {\n  version = \"" + version + "\"\n  hashes = [\n    \"h1:x\",\n  ]\n}\n"
	}
	const head = "# This file is maintained automatically by \"tofu init\".\n"
	a, b, newer := block("x/a", "1"), block("x/b", "1"), block("x/a", "2")
	for name, c := range map[string]struct{ was, now, want string }{
		"first":    {was: "", now: head + "\n" + a, want: head + "\n" + a},
		"the same": {was: head + "\n" + a, now: head + "\n" + a, want: head + "\n" + a},
		"dropped":  {was: head + "\n" + a + "\n" + b, now: head + "\n" + a, want: head + "\n" + a + "\n" + b},
		"newer":    {was: head + "\n" + a + "\n" + b, now: head + "\n" + newer, want: head + "\n" + newer + "\n" + b},
		"added":    {was: head + "\n" + a, now: head + "\n" + b, want: head + "\n" + b + "\n" + a},
	} {
		if got := string(mergeLockFile([]byte(c.was), []byte(c.now))); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
