//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A chaosStack is a workspace and the client that applies an increasing number to it.
type chaosStack struct {
	*testing.T
	client
	name   string
	dir    string
	env    []string
	output bytes.Buffer

	running atomic.Pointer[os.Process] // the client, while it runs

	number   int
	outcomes map[int]string // by number, as the client reported them
	pushes   map[int]int    // attempts to push each number's errored.tfstate
}

// The outcomes that a client can report for a number.
const (
	applied     = "applied" // it is in the state
	pushed      = "pushed"  // saved to a file, and pushed later
	unconfirmed = "unsaid"  // the apply failed or was killed, and may or may not have reached the state
)

const chaosConfig = `
variable "number" {}
resource "terraform_data" "a" {
  input = var.number
}
`

func newChaosStack(t *testing.T, c client) *chaosStack {
	t.Helper()
	k := &chaosStack{T: t, client: c, name: c.tool + "-" + c.block, dir: t.TempDir(), outcomes: map[int]string{}, pushes: map[int]int{}}
	env, err := c.clientEnvironment(k.dir)
	k.env = os.Environ()
	for name, value := range env {
		k.env = append(k.env, name+"="+value)
	}
	err = errors.Join(err,
		os.WriteFile(filepath.Join(k.dir, "block.tf"), c.blockText("name", []string{k.name}), 0o600),
		os.WriteFile(filepath.Join(k.dir, "main.tf"), []byte(chaosConfig), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if !k.run("init") {
		t.Fatal(k.output.String())
	}
	return k
}

// run runs the client and reports whether it succeeded.
func (k *chaosStack) run(args ...string) bool { return k.exitCode(args...) == 0 }

// exitCode runs the client. It returns -1 if that was killed or did not start.
func (k *chaosStack) exitCode(args ...string) int {
	cmd := exec.Command(filepath.Join("..", "..", ".bin", k.tool), args...)
	cmd.Path, _ = filepath.Abs(cmd.Path)
	cmd.Dir, cmd.Env = k.dir, k.env
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Start()
	if err == nil {
		k.running.Store(cmd.Process)
		err = cmd.Wait()
		k.running.Store(nil)
	}
	fmt.Fprintf(&k.output, "%s $ %s %s\n%s[%v]\n", time.Now().Format("15:04:05.000"), k.tool, strings.Join(args, " "), out.String(), err)
	return cmd.ProcessState.ExitCode()
}

// applyNext applies the next number, and recovers from a failure as a user would.
func (k *chaosStack) applyNext() {
	k.number++
	k.outcomes[k.number] = unconfirmed
	if k.run("apply", "-auto-approve", "-var", fmt.Sprintf("number=%d", k.number)) {
		k.outcomes[k.number] = applied
		return
	}
	k.recoverFromFault()
}

// recoverFromFault breaks any lock that an apply has left, and pushes the state that the client could
// not save. It retries until both succeed.
func (k *chaosStack) recoverFromFault() {
	kept := filepath.Join(k.dir, "errored.tfstate")
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline) && !k.Failed(); {
		locked, err := k.isLocked()
		switch state, errKept := os.ReadFile(kept); {
		case err != nil: // the server is down
		case locked:
			k.run("force-unlock", "-force", k.organisation+"/"+k.name)
			continue
		case errors.Is(errKept, fs.ErrNotExist):
			return
		case !json.Valid(state): // the client was killed while it wrote the file
			_ = os.Remove(kept)
			return
		default:
			k.pushes[k.number]++
			if k.run("state", "push", "-force", kept) {
				k.outcomes[k.number] = pushed
				_ = os.Remove(kept)
				return
			}
		}
		time.Sleep(200 * time.Millisecond)
	}
	k.Errorf("%s does not recover", k.name)
}

// A chaosWorkspace holds the workspace fields that the test reads.
type chaosWorkspace struct {
	Data struct {
		Attributes    struct{ Locked bool }
		Relationships struct {
			LockedBy struct {
				Data *struct{ ID, Type string }
			} `json:"locked-by"`
		}
	}
}

// isLocked reports whether the workspace is locked, and requires the lock to name its holder.
func (k *chaosStack) isLocked() (bool, error) {
	answer, err := k.adminRequest("GET", "/api/v2/organizations/"+k.organisation+"/workspaces/"+k.name, "")
	var w chaosWorkspace
	if err == nil {
		err = json.Unmarshal(answer, &w)
	}
	if err != nil {
		return false, err
	}
	holder := w.Data.Relationships.LockedBy.Data
	if w.Data.Attributes.Locked && (holder == nil || holder.ID == "" || holder.Type != "users") {
		k.Errorf("%s is locked without a user as its holder: %s", k.name, answer)
	}
	return w.Data.Attributes.Locked, nil
}

// A chaosVersion is a state version.
type chaosVersion struct {
	Serial   int
	Status   string
	Download string `json:"hosted-state-download-url"`
}

// get retries while the server replaces the database connections that the last fault broke.
func (k *chaosStack) get(path string) (body []byte, err error) {
	err = retryFor(time.Minute, func() (err error) {
		body, err = k.adminRequest("GET", path, "")
		return err
	})
	return body, err
}

// completeVersions returns the fully uploaded versions, oldest first.
func (k *chaosStack) completeVersions() (all []chaosVersion) {
	k.Helper()
	for page := 1; ; page++ {
		answer, err := k.get(fmt.Sprintf("/api/v2/state-versions?filter[organization][name]=%s&filter[workspace][name]=%s&page[size]=100&page[number]=%d",
			k.organisation, k.name, page))
		var list struct {
			Data []struct{ Attributes chaosVersion }
		}
		if err == nil {
			err = json.Unmarshal(answer, &list)
		}
		if err != nil {
			k.Fatal(err)
		}
		for _, v := range list.Data {
			if v.Attributes.Status == "finalized" {
				all = append(all, v.Attributes)
			}
		}
		if len(list.Data) < 100 {
			slices.Reverse(all)
			return all
		}
	}
}

// contents holds the state fields that the test reads.
type contents struct {
	Serial    int
	Lineage   string
	Resources []struct {
		Instances []struct {
			Attributes struct {
				Input struct{ Value string }
			}
		}
	}
}

// checkOutcomes compares the outcomes that the client reported with the stored versions.
func (k *chaosStack) checkOutcomes() {
	k.Helper()
	times, serial, lineage, latest := map[int]int{}, -1, "", 0
	versions := k.completeVersions()
	for _, v := range versions {
		text, err := k.get(v.Download)
		var c contents
		if err == nil {
			err = json.Unmarshal(text, &c)
		}
		if err != nil || len(c.Resources) != 1 || len(c.Resources[0].Instances) != 1 {
			k.Errorf("%s, serial %d: %v: %s", k.name, v.Serial, err, text)
			continue
		}
		if v.Serial <= serial || v.Serial != c.Serial || lineage != "" && c.Lineage != lineage {
			k.Errorf("%s: serial %d (in the file %d) of %s comes after serial %d of %s", k.name, v.Serial, c.Serial, c.Lineage, serial, lineage)
		}
		serial, lineage = v.Serial, c.Lineage
		latest, _ = strconv.Atoi(c.Resources[0].Instances[0].Attributes.Input.Value)
		times[latest]++
	}
	for number, outcome := range k.outcomes {
		n := times[number]
		// An interrupted push may also have been stored.
		if outcome == applied && n != 1 || outcome == pushed && n < 1 || n > 1+max(k.pushes[number], 1) {
			k.Errorf("%s: the client reported %d as %s, but it is stored %d times", k.name, number, outcome, n)
		}
	}
	// The stack must still be usable from its last state.
	want := 0
	if len(versions) == 0 { // every apply ended before its first state
		want = 2
	}
	if got := k.exitCode("plan", "-detailed-exitcode", "-var", fmt.Sprintf("number=%d", latest)); got != want {
		k.Errorf("%s: plan exits with %d after %d state versions, want %d", k.name, got, len(versions), want)
	}
	k.number++
	if !k.run("apply", "-auto-approve", "-var", fmt.Sprintf("number=%d", k.number)) || len(k.completeVersions()) <= len(versions) {
		k.Errorf("%s does not go on", k.name)
	}
}

// tallyOutcomes counts the client's outcomes by kind.
func (k *chaosStack) tallyOutcomes() map[string]int {
	n := map[string]int{}
	for _, outcome := range k.outcomes {
		n[outcome]++
	}
	return n
}
