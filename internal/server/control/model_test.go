//go:build integration

package control_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A step is one action of one client.
type step struct {
	Do      string
	Client  int // 0 and 1 may recover, 2 may not
	Serial  int // above the current one
	Foreign bool
	Force   bool
	Same    bool // repeat the current content
	Pick    int  // selects an earlier version or upload
}

// next draws a random step, usually a valid one by the lock's holder.
func (m *model) next() step {
	what := []string{"lock", "lock", "lock", "unlock", "break", "read", "write", "write", "write", "write",
		"begin", "begin", "begin", "put", "put", "put", "put", "put wrong", "put half", "put killed", "put killed", "back"}
	s := step{Do: what[m.chance.IntN(len(what))], Client: m.chance.IntN(3), Serial: 1,
		Foreign: m.chance.IntN(10) == 0, Force: m.chance.IntN(10) == 0, Same: m.chance.IntN(5) == 0, Pick: m.chance.IntN(4)}
	if m.holder >= 0 && m.chance.IntN(4) > 0 {
		s.Client = m.holder
	}
	if m.chance.IntN(3) == 0 {
		s.Serial = []int{4, 0, 0, -1}[m.chance.IntN(4)]
	}
	return s
}

// A model is the expected state of one stack.
type model struct {
	world
	chance  *rand.Rand
	clients []identity.Principal
	holder  int // -1 if unlocked
	seen    bool
	lost    map[int]int64 // by client, the lowest serial at which its lock was broken
	written []written     // in the order in which they became current
	begun   []begun
	texts   int
}

type written struct {
	id, text, lineage string
	serial            int64
}

// A begun version has been announced, and may still await its upload.
type begun struct {
	written
	secret string
	open   bool
	whole  bool
}

func (m *model) head() *written {
	if len(m.written) == 0 {
		return nil
	}
	return &m.written[len(m.written)-1]
}

// nextWrite returns what a step would write.
func (m *model) nextWrite(s step) (written, control.StateRequest) {
	m.texts++
	w := written{serial: int64(s.Serial), lineage: lineage}
	if h := m.head(); h != nil {
		w.serial, w.lineage = h.serial+int64(s.Serial), h.lineage
	}
	if w.serial < 0 {
		w.serial = 0
	}
	if s.Foreign {
		w.lineage = fmt.Sprint("foreign-", m.texts)
	}
	w.text = stateFile(m.texts, "text")
	if h := m.head(); s.Same && h != nil {
		w.text = h.text
	}
	r := control.StateRequest{Write: state.Write{Serial: w.serial, Lineage: w.lineage, MD5: md5Hex(w.text), Force: s.Force}}
	return w, r
}

// expectedResult returns a write's expected error code, or "", and whether its content is already
// stored.
func (m *model) expectedResult(s step, w written) (code api.Code, replay bool) {
	h := m.head()
	switch {
	case m.holder < 0:
		return api.Conflict, false
	case m.holder != s.Client:
		return api.Locked, false
	}
	fits := h == nil || w.lineage == h.lineage && w.serial > h.serial
	replay = h != nil && w.lineage == h.lineage && w.serial == h.serial && md5Hex(w.text) == md5Hex(h.text)
	over := !fits && !replay && (s.Force || m.seen)
	serial, lost := m.lost[s.Client]
	switch {
	case over && !s.Force && lost && w.serial > serial:
		return api.Conflict, false
	case over && s.Client == 2:
		return api.Forbidden, false
	case fits || replay || over:
		return "", replay
	case w.lineage != h.lineage:
		return api.Conflict, false
	}
	return api.Stale, false
}

func (m *model) loseLock() {
	serial := int64(-1)
	if h := m.head(); h != nil {
		serial = h.serial
	}
	if m.lost == nil {
		m.lost = map[int]int64{}
	}
	if earlier, ok := m.lost[m.holder]; !ok || serial < earlier {
		m.lost[m.holder] = serial
	}
	m.holder = -1
	m.close()
}

// close abandons the pending versions.
func (m *model) close() {
	for i := range m.begun {
		m.begun[i].open = false
	}
}

// recordCurrent records a new current version.
func (m *model) recordCurrent(w written) {
	m.written, m.seen = append(m.written, w), false
}

// doStep executes a step and checks its result.
func (m *model) doStep(t *testing.T, s step) {
	t.Helper()
	who := m.clients[s.Client]
	var code api.Code
	var err error
	switch s.Do {
	case "lock":
		err = m.Update(t.Context(), func(u *postgres.Update) error {
			_, err := u.LockStack(t.Context(), who, m.stack, postgres.LockRequest{})
			return err
		})
		code = api.Locked
		if m.holder < 0 {
			code, m.holder, m.seen = "", s.Client, false
		}
	case "unlock":
		err = m.Update(t.Context(), func(u *postgres.Update) error { return u.UnlockStack(t.Context(), who, m.stack, "") })
		switch {
		case m.holder < 0:
			code = api.Conflict
		case m.holder != s.Client:
			code = api.Locked
		case slices.ContainsFunc(m.begun, func(b begun) bool { return b.open }):
			code = api.Unavailable
		default:
			m.holder = -1
		}
	case "break":
		err = m.Update(t.Context(), func(u *postgres.Update) error { _, err := u.ForceUnlock(t.Context(), who, m.stack, ""); return err })
		switch {
		case s.Client == 2 && m.holder != 2:
			code = api.Forbidden
		case m.holder < 0:
			code = api.Conflict
		default:
			m.loseLock()
		}
	case "read":
		if h := m.head(); h != nil {
			m.readBack(t, who, *h)
			m.seen = m.seen || m.holder == s.Client
		}
	case "write":
		w, r := m.nextWrite(s)
		var replay bool
		code, replay = m.expectedResult(s, w)
		var v postgres.StateVersion
		v, err = m.writeInline(t, who, r, w.text)
		w.id = v.ID
		if code == "" && !replay {
			m.close()
			m.recordCurrent(w)
		} else if replay && v.ID != m.head().id {
			t.Errorf("the same once more is %s", v.ID)
		}
	case "begin":
		code, err = m.beginWrite(t, s, who)
	case "back":
		code, err = m.rollBack(t, s, who)
	default:
		m.putBytes(t, s)
	}
	if err == nil && code != "" || err != nil && problem.Code(err) != code {
		t.Errorf("%+v: %v, want %q", s, err, code)
	}
}

func (m *model) beginWrite(t *testing.T, s step, who identity.Principal) (api.Code, error) {
	w, r := m.nextWrite(s)
	code, replay := m.expectedResult(s, w)
	v, up, err := m.BeginState(t.Context(), who, m.stack, r)
	w.id = v.ID
	if code == "" {
		if !replay {
			m.close()
		}
		m.begun = append(m.begun, begun{written: w, secret: up.State, open: !replay, whole: replay})
	}
	return code, err
}

func (m *model) rollBack(t *testing.T, s step, who identity.Principal) (code api.Code, err error) {
	if len(m.written) == 0 {
		return "", nil
	}
	old := m.written[s.Pick%len(m.written)]
	v, err := m.RollbackState(t.Context(), who, old.id, "")
	switch {
	case s.Client == 2:
		return api.Forbidden, err
	case m.holder < 0:
		return api.Conflict, err
	case m.holder != s.Client:
		return api.Locked, err
	}
	m.close()
	old.id = v.ID
	m.recordCurrent(old)
	return "", err
}

// putBytes uploads to one of the URLs issued so far.
func (m *model) putBytes(t *testing.T, s step) {
	t.Helper()
	if len(m.begun) == 0 {
		return
	}
	b := &m.begun[max(0, len(m.begun)-1-s.Pick/2)]
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	var body io.Reader = strings.NewReader(b.text)
	var want []api.Code
	switch s.Do {
	case "put wrong":
		body, want = strings.NewReader(b.text+" "), []api.Code{api.Invalid}
	case "put half":
		body, want = strings.NewReader(b.text[:len(b.text)/2]), []api.Code{api.Invalid}
	case "put killed": // after the upload, before anything refers to it
		body = io.MultiReader(body, killer(kill))
	}
	err := m.PutState(ctx, b.secret, body)
	switch {
	case s.Do == "put killed" && err != nil && (b.open || b.whole):
		// A failed write leaves nothing, unless its outcome was reported as unknown.
		if errors.Is(err, postgres.ErrNotKnown) {
			t.Fatalf("the outcome is unknown although the database is available: %v", err)
		}
		return
	case len(want) > 0 || !b.open && !b.whole:
		want = append(want, api.Conflict)
		if err == nil || s.Do != "put killed" && !slices.Contains(want, problem.Code(err)) {
			t.Errorf("%+v: %v, want %v", s, err, want)
		}
	case err != nil:
		t.Errorf("%+v: %v", s, err)
	case b.open:
		b.open, b.whole = false, true
		m.recordCurrent(b.written)
	}
}

// A killer cancels a context when it is read.
type killer context.CancelFunc

func (k killer) Read([]byte) (int, error) {
	k()
	return 0, io.EOF
}

func (m *model) readBack(t *testing.T, who identity.Principal, want written) {
	t.Helper()
	v, r, err := m.OpenState(t.Context(), who, want.id)
	if err != nil {
		t.Fatalf("a version that was acknowledged: %v", err)
	}
	defer r.Close()
	text, err := io.ReadAll(r)
	if err != nil || string(text) != want.text || v.Serial != want.serial || v.Lineage != want.lineage {
		t.Errorf("%+v reads as %q, %v", v, text, err)
	}
}

// TestModel runs random client actions on a stack. No acknowledged version may be lost or duplicated,
// and every result must match the model.
func TestModel(t *testing.T) {
	t.Parallel()
	for seed := range 8 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			m := &model{world: w, chance: rand.New(rand.NewPCG(uint64(seed), 0)), holder: -1, clients: []identity.Principal{w.owner, w.newMember(t, "second", identity.Maintainer), w.newMember(t, "third", identity.Applier)}}
			defer func() { t.Logf("%d versions, %d begun", len(m.written), len(m.begun)) }()
			for i := range 120 {
				s := m.next()
				m.doStep(t, s)
				if t.Failed() {
					t.Fatalf("after step %d: %+v", i, s)
				}
				m.checkState(t)
			}
		})
	}
}

// checkState compares the stored versions with the acknowledged ones.
func (m *model) checkState(t *testing.T) {
	t.Helper()
	var all []postgres.StateVersion
	err := m.View(t.Context(), func(v *postgres.View) (err error) {
		all, _, err = v.States(t.Context(), m.other, m.stack, 0, 100)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	whole := slices.DeleteFunc(all, func(v postgres.StateVersion) bool { return v.Status != state.Finalized })
	slices.SortFunc(whole, func(a, b postgres.StateVersion) int { return int(a.Sequence - b.Sequence) })
	if len(whole) != len(m.written) {
		t.Fatalf("%d versions are stored, but %d were acknowledged", len(whole), len(m.written))
	}
	for i, v := range whole {
		if v.ID != m.written[i].id || v.Sequence != int64(i+1) || v.MD5 != md5Hex(m.written[i].text) {
			t.Fatalf("version %d is %+v, want %+v", i+1, v, m.written[i])
		}
	}
	for _, one := range m.written[max(0, len(m.written)-2):] {
		m.readBack(t, m.other, one)
	}
}
