package pool_test

import (
	"os"
	"testing"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/pool"
	"github.com/assize-iac/assize/internal/policy/regotest"
	"github.com/assize-iac/assize/internal/support/confine"
)

// engines are available in a child: the real ones, and one that misbehaves.
var engines = []policy.Engine{cueengine.New(), regotest.New(), bomb{}}

// TestMain makes the test binary its own evaluating process, as main does for the
// program.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == confine.Argument {
		if os.Getenv(bombMarker) != "" {
			os.Exit(3) // the environment got through
		}
		os.Exit(confine.Child(map[string]confine.Work{pool.Work: pool.Serve(engines)}))
	}
	if len(os.Args) > 1 && os.Args[1] == parentArgument {
		os.Exit(waitForChild())
	}
	os.Exit(m.Run())
}
