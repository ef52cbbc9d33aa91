package cli

import (
	"strings"
	"testing"
)

func TestEachDiffIsPrintedOnce(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	const (
		heading = "\x1b[1m  # aws_instance.web\x1b[0m will be \x1b[1m\x1b[31mdestroyed\x1b[0m\n  # (because aws_instance.web is not in configuration)\n"
		body    = "  - resource \"aws_instance\" \"web\" {\n      - ami = \"ami-1\" -> null\n\n      - root_block_device {\n          - iops = 3000 -> null\n        }\n    }\n"
		oneLine = "  # null_resource.x will be created\n  + resource \"null_resource\" \"x\" {}\n\n"
		end     = "\nPlan: 0 to add, 0 to change, 1 to destroy."
		same    = "  # (the same diff as in a)\n"
	)
	otherBody := strings.Replace(body, "3000", "6000", 1)
	otherHeading := strings.ReplaceAll(heading, ".web", ".db")
	var diffs printedDiffs
	for _, step := range []struct{ key, output, want string }{
		{key: "a", output: heading + body + end},
		{key: "same", output: heading + body + end, want: heading + same + end},
		{key: "other value", output: heading + otherBody + end},
		{key: "other address", output: otherHeading + body + end},
		{key: "after a diff of one line", output: oneLine + heading + body + end, want: oneLine + heading + same + end},
		{key: "cut off", output: heading + strings.TrimSuffix(body, "\n    }\n")},
	} {
		if step.want == "" {
			step.want = step.output
		}
		var got strings.Builder
		diffs.printOutput(&got, step.key, []byte("Actions:\n"+step.output))
		if want := "── " + step.key + " ──\nActions:\n" + step.want + "\n\n"; got.String() != want {
			t.Errorf("got\n%s\nwant\n%s", &got, want)
		}
	}
}
