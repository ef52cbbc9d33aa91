//go:build integration

package spec_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestBombs checks that each one fails in time with a specification error and a hint, and that a
// limit's error names the expensive expressions.
func TestBombs(t *testing.T) {
	t.Parallel()
	tools := recordedTools(t)
	limits := spec.Limits{Memory: 256 << 20, CPU: 2 * time.Second, Wall: 5 * time.Minute}
	for _, bomb := range bombs {
		t.Run(bomb.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "bomb.cue"), []byte("package estate\n"+bomb.text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := testCompile(spec.Root{Dir: dir, Name: "."}, limits, tools)
			var wrong *spec.Error
			if !errors.As(err, &wrong) || problem.Hint(err) == "" || !strings.Contains(err.Error(), bomb.want) || !strings.Contains(err.Error(), bomb.at) {
				t.Errorf("%v\nhint: %s", err, problem.Hint(err))
			}
			t.Log(err)
		})
	}
}
