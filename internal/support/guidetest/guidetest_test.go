package guidetest

import (
	"os/exec"
	"testing"
)

func TestFollow(t *testing.T) {
	const create = "Create `a/b.txt`:\n\n```text\none\ntwo\ntwo\n```\n\n"
	const edit = create + "    $ cd a\n\nEdit `b.txt`:\n\n```diff\n"
	for _, test := range []struct {
		name, page string
		wantError  bool
	}{
		{name: "file and diff", page: edit + " one\n-two\n+2\n```\n\n    $ cat b.txt\n    one\n    2\n    two\n"},
		{name: "ambiguous diff", page: edit + "+three\n```\n", wantError: true},
		{name: "outdated diff", page: edit + "-on\n+1\n```\n", wantError: true},
		{name: "other output", page: "    $ echo a\n    b\n", wantError: true},
		{name: "omitted lines", page: "    $ echo a; echo b\n    ...\n    b\n"},
		{name: "omitted time", page: "    $ echo 'app  1.5s  +1'\n    app   ...  +1\n"},
		{name: "stack with a time", page: "    $ echo '   2  shop  refused  0.0s'\n       2  shop  refused\n"},
		{name: "stack without a time", page: "    $ echo '   2  shop  denied        +1'\n       2  shop  denied   ...  +1\n"},
		{name: "stack with other changes", page: "    $ echo '   2  shop  denied  0.0s  +2'\n       2  shop  denied   ...  +1\n", wantError: true},
		{name: "omitted status", page: "    $ echo 'app  failed  +1'\n    app   ...  +1\n", wantError: true},
		{name: "continued command", page: "    $ echo a \\\n        b\n    a b\n"},
		{name: "shown failure", page: "    $ false\n    (exit code 1)\n"},
		{name: "hidden failure", page: "    $ false\n    ...\n", wantError: true},
		{name: "no steps", page: "Text.\n", wantError: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			reader := Reader{Dir: t.TempDir(), Bash: func(args ...string) string {
				output, err := exec.Command("bash", args...).Output()
				if err != nil {
					t.Fatal(err)
				}
				return string(output)
			}}
			if err := reader.Follow(test.page); (err != nil) != test.wantError {
				t.Errorf("Follow returned %v, want an error: %t", err, test.wantError)
			}
		})
	}
}
