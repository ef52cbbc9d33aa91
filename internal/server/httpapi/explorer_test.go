//go:build integration

package httpapi

import (
	"net/http"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func TestExplorer(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	const id, canary = "vpc-0123456789abcdef0", "canary-91c3e0"
	state := `{"version":4,"terraform_version":"1.12.6","serial":1,"lineage":"one","resources":[{"mode":"managed","type":"aws_vpc","name":"main",
		"instances":[{"attributes":{"id":"` + id + `","name":"` + canary + `"},"sensitive_attributes":[[{"type":"get_attr","value":"name"}]]}]}]}`
	copied := mustCall[v1.Stack](t, s, s.ann, v1.CreateStack{Organisation: "acme", Name: "copy"})
	foreign := mustCall[v1.Stack](t, s, s.bob, v1.CreateStack{Organisation: "other", Name: "foreign"})
	locked := mustCall[v1.Stack](t, s, s.ann, v1.CreateStack{Organisation: "acme", Name: "locked"})
	mustCall[v1.StateVersion](t, s, s.ann, v1.ImportState{Stack: s.stack.ID, Body: strings.NewReader(state)})
	mustCall[v1.StateVersion](t, s, s.ann, v1.ImportState{Stack: copied.ID, Body: strings.NewReader(state)})
	mustCall[v1.StateVersion](t, s, s.bob, v1.ImportState{Stack: foreign.ID, Body: strings.NewReader(state)})
	mustCall[v1.StateVersion](t, s, s.ann, v1.ImportState{Stack: locked.ID, Body: strings.NewReader(`{"serial":1,"lineage":"one","encrypted_data":"AA=="}`)})

	// A replica that stops leaves its stack to the others.
	claim, err := s.store.ClaimIndex(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	s.drainIndex(t)
	if got := mustCall[v1.IndexStatus](t, s, s.ann, v1.ShowIndexStatus{Organisation: "acme"}); got.Pending != 1 {
		t.Errorf("with one stack claimed: %+v", got)
	}
	if err := s.store.AbandonIndex(t.Context(), claim, false); err != nil {
		t.Fatal(err)
	}
	s.drainIndex(t)
	status := mustCall[v1.IndexStatus](t, s, s.ann, v1.ShowIndexStatus{Organisation: "acme"})
	if status.Pending != 0 || len(status.Gaps) != 1 || status.Gaps[0].Reason != "the state is encrypted" {
		t.Errorf("status: %+v", status)
	}

	var reader identity.Token
	s.update(t, func(u *postgres.Update) (err error) {
		reader, _, err = u.CreateToken(t.Context(), s.who, postgres.TokenRequest{Owner: s.stack.Organisation, Role: identity.Reader})
		return err
	})
	for in, want := range map[httpbind.Request]string{
		v1.SearchResources{Organisation: "acme", Query: id}: id,
		v1.SearchChanges{Organisation: "acme"}:              id,
		v1.ListDuplicates{Organisation: "acme"}:             `"other_stacks":0`,
		v1.SearchVersions{Organisation: "acme"}:             "1.12.6",
	} {
		if got := string(s.sendChecked(t, s.ann, in).body); !strings.Contains(got, want) || strings.Contains(got, canary) || strings.Contains(got, "foreign") {
			t.Errorf("%T: %s", in, got)
		}
		if got := s.sendChecked(t, reader.Reveal(), in); got.status != http.StatusOK || strings.Contains(string(got.body), id) {
			t.Errorf("%T as a reader: %d %s", in, got.status, got.body)
		}
	}
	if got := mustCall[v1.Page[v1.IndexedResource]](t, s, s.bob, v1.SearchResources{Organisation: "other", Stack: copied.ID}); len(got.Items) != 0 {
		t.Errorf("another organisation's stack: %+v", got)
	}

	first := mustCall[v1.Page[v1.IndexedResource]](t, s, s.ann, v1.SearchResources{Organisation: "acme", Paging: v1.Paging{Limit: 1}})
	second := mustCall[v1.Page[v1.IndexedResource]](t, s, s.ann, v1.SearchResources{Organisation: "acme", Paging: v1.Paging{Limit: 1, Cursor: first.Next}})
	if first.Items[0].Stack.Name != "copy" || second.Items[0].Stack.Name != "network" || second.Next != "" {
		t.Errorf("pages: %+v, %+v", first, second)
	}
	s.sendChecked(t, s.ann, v1.DeleteStack{Stack: copied.ID, Force: true})
	if got := mustCall[v1.Page[v1.Duplicate]](t, s, s.ann, v1.ListDuplicates{Organisation: "acme"}); len(got.Items) != 0 {
		t.Errorf("after deleting the copy: %+v", got)
	}
}

// drainIndex empties the Explorer's queue.
func (s running) drainIndex(t *testing.T) {
	t.Helper()
	for {
		pass, err := s.control.IndexNext(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		if pass.Stack == "" {
			return
		}
	}
}
