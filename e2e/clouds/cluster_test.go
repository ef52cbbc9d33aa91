//go:build e2e && linux

package clouds_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestClusterLogins runs the real kubernetes provider.
func TestClusterLogins(t *testing.T) {
	s := startServices(t)
	s.startClusters(firstCluster)
	vars := append(s.environ(), "KUBECTL="+s.installed("e2e/kubernetes/kubectl"),
		"PLAN_LOGIN="+s.writeKubeconfig(firstCluster), "APPLY_LOGIN="+s.writeKubeconfig(firstCluster), "OTHER_LOGIN="+s.writeKubeconfig(secondCluster))
	testscript.Run(t, testscript.Params{Files: []string{"testdata/logins.txtar"}, Setup: func(env *testscript.Env) error {
		env.Vars = append(env.Vars, vars...)
		return nil
	}})
}
