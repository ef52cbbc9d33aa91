//go:build e2e

package estate

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

var (
	assize    = flag.String("assize", "../../.bin/assize", "the binary to test")
	taskNames = flag.String("tasks", "", "run only these tasks, separated by commas")
)

// A task is one piece of ordinary work. It needs no earlier task.
type task struct {
	name string
	run  func(*testing.T, *month)
}

// A month is a deployed estate, with a checkout in which dev is changed and a pipeline that changes production.
type month struct {
	cloud    *cloud
	checkout *checkout
	pipeline *pipeline
}

func TestMonth(t *testing.T) {
	if *record {
		return
	}
	shared, dev, prod := selectTasks(sharedTasks()), selectTasks(devTasks()), selectTasks(prodTasks())
	requireKnownTasks(t, slices.Concat(shared, dev, prod))
	needsDev, needsProd := len(shared)+len(dev) > 0, len(shared)+len(prod) > 0

	m := &month{cloud: startCloud(t)}
	m.checkout = newCheckout(t, m.cloud)

	// Applies mostly wait, so the environments take their turns side by side.
	var lanes sync.WaitGroup
	if needsDev {
		lanes.Go(func() { t.Run("deploy-dev", func(t *testing.T) { deploy(t, m.checkout.tool, devStacks()...) }) })
	}
	if needsProd {
		lanes.Go(func() { t.Run("deploy-prod", func(t *testing.T) { deploy(t, m.checkout.tool, prodStacks()...) }) })
	}
	lanes.Wait()
	if t.Failed() {
		return
	}
	m.checkout.commit(t, "Lock the providers")

	if needsProd {
		m.pipeline = startPipeline(t, m.checkout)
	}
	m.runTasks(t, shared)

	if needsProd {
		m.pipeline.pushMain(t, m.checkout)
	}
	lanes.Go(func() { m.runTasks(t, dev) })
	lanes.Go(func() { m.runTasks(t, prod) })
	lanes.Wait()
}

func (m *month) runTasks(t *testing.T, tasks []task) {
	for _, task := range tasks {
		t.Run(task.name, func(t *testing.T) { task.run(t, m) })
	}
}

func selectTasks(tasks []task) []task {
	if *taskNames == "" {
		return tasks
	}
	names := strings.Split(*taskNames, ",")
	return slices.DeleteFunc(tasks, func(task task) bool { return !slices.Contains(names, task.name) })
}

func requireKnownTasks(t *testing.T, selected []task) {
	if *taskNames == "" || len(selected) == len(strings.Split(*taskNames, ",")) {
		return
	}
	var names []string
	for _, task := range slices.Concat(sharedTasks(), devTasks(), prodTasks()) {
		names = append(names, task.name)
	}
	t.Fatalf("invalid -tasks %s: choose from %s", *taskNames, strings.Join(names, ", "))
}

func devStacks() []string {
	return []string{estatetest.Network, estatetest.Data, estatetest.App}
}

func prodStacks() []string {
	return []string{estatetest.ProdNetwork, estatetest.ProdData, estatetest.ProdApp}
}

// addStarterPack makes the rules of "assize init --starter-pack" the estate's policy.
func addStarterPack(dir string) error {
	if err := os.CopyFS(filepath.Join(dir, "policy"), os.DirFS("../../internal/convert/setup/starter/rules")); err != nil {
		return err
	}
	return estatetest.Append("assize.yaml", "\npolicies:\n  - path: policy")(dir)
}
