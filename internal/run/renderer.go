package run

import (
	"fmt"

	"github.com/assize-iac/assize/api"
)

// RendersPlan reports whether the CLI that started the run can display a plan made by tool.
// Another tool, or an older version, could omit the kinds of change that it does not know.
func (q Request) RendersPlan(tool api.Tool) bool {
	return q.CLI == tool.Name && SameOrNewerMinor(q.Renderer, tool.Version)
}

// SameOrNewerMinor compares two versions by their first two numbers. It is false if either has none.
func SameOrNewerMinor(version, other string) bool {
	var major, minor, otherMajor, otherMinor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	_, otherErr := fmt.Sscanf(other, "%d.%d", &otherMajor, &otherMinor)
	return err == nil && otherErr == nil && (major > otherMajor || major == otherMajor && minor >= otherMinor)
}
