package tofu_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

func TestUnattendedStop(t *testing.T) {
	t.Parallel()
	for flag, locks := range map[string]bool{"-lock=true": true, "-lock=false": false} {
		st := newStage(t, tofutest.Script{Faults: map[string]tofutest.Fault{"plan": {Hang: true, Deaf: true}}})
		kill := make(chan struct{})
		st.Kill, st.Grace = kill, time.Millisecond
		if !locks {
			st.Grace = 200 * time.Millisecond
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := st.session().Plan(ctx, "p", []string{flag}); ended <- err }()
		st.fake.Await(t, "(hangs)")
		cancel()
		if locks {
			st.fake.Await(t, "(interrupt)")
			select {
			case err := <-ended:
				t.Fatalf("a plan that holds a lock was killed early: %v", err)
			case <-time.After(50 * time.Millisecond):
			}
			close(kill)
		}
		err := <-ended
		if !errors.Is(err, tofu.ErrKilled) || errors.Is(err, tofu.ErrLockLeft) != locks || strings.Contains(problem.Hint(err), "tofu force-unlock") != locks {
			t.Errorf("%s: got %v; %s", flag, err, problem.Hint(err))
		}
		if calls := st.fake.Calls(t); locks && slices.Index(calls, "(interrupt)") != len(calls)-1 {
			t.Errorf("want one interrupt: %q", calls)
		}
	}
}

func TestPlanSurvivesItsReader(t *testing.T) {
	t.Parallel()
	st := newStage(t, tofutest.Script{})
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	reader.Close()
	st.Out, st.Err = writer, writer
	if changes, err := st.session().Plan(t.Context(), "p", nil); err != nil || !changes {
		t.Errorf("got %t, %v", changes, err)
	}
}
