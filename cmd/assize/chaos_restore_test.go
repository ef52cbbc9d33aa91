//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestRestoreChaos takes a backup while real clients apply, kills the server later, and restores
// that database beside the surviving artifacts. Every acknowledged state must be a version or on
// offer, and adopting must make the last one current. RESTORES is the number of rounds for each store.
func TestRestoreChaos(t *testing.T) {
	t.Parallel()
	rounds, seed := envNumber(t, "RESTORES", 1), envNumber(t, "SEED", 1)
	memory := s3mem.New()
	if err := memory.CreateBucket("states"); err != nil {
		t.Fatal(err)
	}
	bucket := httptest.NewServer(gofakes3.New(memory).Server())
	t.Cleanup(bucket.Close)

	for name, store := range map[string]string{"disk": t.TempDir(), "s3": "s3://states/assize?region=eu-central-1&endpoint=" + bucket.URL} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSiteWithEnv(t, []string{
				"DATABASE_URL=" + postgrestest.URL(t), "ASSIZE_ARTIFACTS=" + store, "ASSIZE_ARTIFACT_KEY=" + artifact.NewKey(),
				"AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true",
				"AWS_ENDPOINT_URL=" + bucket.URL, "AWS_ENDPOINT_URL_STS=" + bucket.URL,
			})
			s.mayFail = true
			s.createOrganisation(t, "chaos")
			stacks := []*chaosStack{
				newChaosStack(t, client{site: s, tool: "tofu", block: "cloud", organisation: "chaos"}),
				newChaosStack(t, client{site: s, tool: "terraform", block: "remote", organisation: "chaos"}),
			}
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			for range rounds {
				backup := s.crashAfterBackup(t, stacks, time.Duration(random.IntN(1500))*time.Millisecond)
				s.env = append(s.env, "DATABASE_URL="+postgrestest.Empty(t))
				s.operate(t, "server", "restore", backup)
				if err := s.start(); err != nil {
					t.Fatal(err)
				}
				s.operate(t, "run", "resume")
				for _, k := range stacks {
					k.recoverFromRestore()
				}
			}
			t.Logf("SEED=%d: %d restores during %d applies", seed, rounds, stacks[0].number+stacks[1].number)
		})
	}
}

// operate runs a command as the server's operator, and returns its output.
func (s *site) operate(t *testing.T, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command("assize", args...)
	cmd.Env = slices.Concat(os.Environ(), s.env, []string{"ASSIZE_DATA=" + s.data, "ASSIZE_SERVER_URL=https://" + s.host, "ASSIZE_API_KEY=" + s.token, "ASSIZE_CA=" + s.ca})
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("assize %v: %v\n%s%s", args, err, out, &stderr)
	}
	return out
}

// crashAfterBackup returns a backup that lacks at least one acknowledged apply of each stack.
func (s *site) crashAfterBackup(t *testing.T, stacks []*chaosStack, delay time.Duration) string {
	var backedUp, crashed atomic.Bool
	var working atomic.Int32
	var ahead sync.WaitGroup
	for _, k := range stacks {
		k.outcomes = map[int]string{}
		working.Add(1)
		ahead.Add(1)
		go func() {
			markAhead := sync.OnceFunc(ahead.Done)
			defer working.Add(-1)
			for !crashed.Load() {
				afterBackup := backedUp.Load()
				k.number++
				if k.run("apply", "-auto-approve", "-var", fmt.Sprintf("number=%d", k.number)) {
					k.outcomes[k.number] = applied
				}
				if afterBackup {
					markAhead()
				}
			}
		}()
	}
	defer func() { // the clients would retry for minutes
		for crashed.Store(true); working.Load() > 0; time.Sleep(10 * time.Millisecond) {
			for _, k := range stacks {
				if p := k.running.Load(); p != nil {
					_ = p.Kill()
				}
			}
		}
	}()

	backup := t.TempDir()
	time.Sleep(delay / 2)
	s.operate(t, "server", "backup", backup)
	backedUp.Store(true)
	ahead.Wait()
	time.Sleep(delay)
	_ = s.process.Process.Kill()
	_ = s.wait() // reports the signal
	return backup
}

// numberAt downloads a state and returns the number that was applied in it, or 0.
func (k *chaosStack) numberAt(address string) int {
	var state struct {
		Resources []struct {
			Instances []struct {
				Attributes struct {
					Input struct {
						Value int `json:",string"`
					}
				}
			}
		}
	}
	text, err := k.get(address)
	if err := errors.Join(err, json.Unmarshal(text, &state)); err != nil {
		k.Fatal(err)
	}
	if len(state.Resources) == 0 {
		return 0
	}
	return state.Resources[0].Instances[0].Attributes.Input.Value
}

// recoverFromRestore requires the hold and the round's acknowledged states, and adopts the last.
func (k *chaosStack) recoverFromRestore() {
	name := k.organisation + "/" + k.name
	_ = os.Remove(filepath.Join(k.dir, "errored.tfstate"))
	k.recoverFromFault()
	k.output.Reset()
	if k.run("apply", "-auto-approve", "-var", "number=0") || !strings.Contains(k.output.String(), "surviving") {
		k.Fatalf("%s is not held:\n%s", name, &k.output)
	}

	var offered []v1.SurvivingState
	if err := json.Unmarshal(k.operate(k.T, "state", "surviving", "list", "--all", "--json"), &offered); err != nil {
		k.Fatal(err)
	}
	exists := map[int]bool{}
	for _, x := range offered {
		if x.Name == name {
			exists[k.numberAt("/v1/surviving-states/"+x.ID+"/state")] = true
		}
	}
	k.operate(k.T, "state", "surviving", "adopt", name)
	var current int
	for _, v := range k.completeVersions() {
		current = k.numberAt(v.Download)
		exists[current] = true
	}
	for number := range k.outcomes {
		if !exists[number] || number > current {
			k.Fatalf("%s: apply %d was acknowledged; it exists: %t, and %d is current", name, number, exists[number], current)
		}
	}
}
