package moves

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// A moveReader reads the states and configurations that a stack's moves concern, each at most once.
type moveReader struct {
	ctx   context.Context // stored here because a moveReader serves only one operation
	mover *Mover

	states       map[statemove.Side]readState
	declarations map[string]*rootmodule.Declarations // the configurations that were read, by stack key
	located      map[string]statemove.Backend        // the former states that were read, by key
	encrypted    []string                            // the keys of the partners whose states are encrypted
}

type readState struct {
	file  []byte // the state file, with its secrets
	state *statemove.State
	err   error
}

func (mv *Mover) newMoveReader(ctx context.Context) *moveReader {
	return &moveReader{
		ctx: ctx, mover: mv,
		states: map[statemove.Side]readState{}, declarations: map[string]*rootmodule.Declarations{}, located: map[string]statemove.Backend{},
	}
}

func parseState(file []byte, err error) readState {
	if err != nil {
		return readState{err: err}
	}
	state, err := statemove.ParseState(file)
	return readState{file: file, state: state, err: err}
}

func (m *moveReader) ownSide() statemove.Side { return statemove.Side{Key: m.mover.work.Key()} }

// ReadState returns the state of one side of a move, and reads each state only once. It implements [statemove.Stacks].
func (m *moveReader) ReadState(side statemove.Side) (*statemove.State, error) {
	read, known := m.states[side]
	switch {
	case known:
	case side == m.ownSide():
		_, file, err := m.mover.work.PullState(m.ctx)
		read = parseState(file, err)
	case side.Former:
		read = m.readFormerState(side)
	default:
		read = parseState(m.readPartnerState(side))
	}
	m.states[side] = read
	return read.state, read.err
}

// readFormerState returns the newest state that a stack had at an earlier address. A stack whose own state
// is empty may have missed several changes of address, so it gets the newest former state that has objects.
func (m *moveReader) readFormerState(side statemove.Side) readState {
	if backend, planned := m.located[side.Key]; planned {
		return parseState(m.mover.pullFormerState(m.ctx, side.Key, backend))
	}
	own, err := m.ReadState(m.ownSide())
	if err != nil {
		return readState{err: err}
	}

	read := parseState(nil, nil)
	for backend, err := range m.mover.Locate(side) {
		if err != nil {
			return readState{err: err}
		}
		m.located[side.Key] = backend
		read = parseState(m.mover.pullFormerState(m.ctx, side.Key, backend))
		if read.err != nil || read.state.Has("") || own.Has("") {
			break
		}
	}
	return read
}

func (m *moveReader) readPartnerState(side statemove.Side) ([]byte, error) {
	if stored := m.mover.StoredState; stored != nil {
		if file, err := stored(side.Key); len(file) > 0 || err != nil {
			return file, err
		}
	}
	partner, err := m.mover.openPartner(m.ctx, side.Key)
	if err != nil {
		return nil, err
	}
	defer partner.Close()

	file, err := m.mover.pullPartnerState(m.ctx, partner)
	if err == nil {
		m.declarations[side.Key] = readDeclarations(partner.Work.Session())
	}
	if partner.Work.EncryptsState() {
		m.encrypted = append(m.encrypted, side.Key)
	}
	if failure, ok := errors.AsType[*unitrun.Failure](err); ok && failure.LacksOutputs() {
		// Terragrunt cannot open the other stack of the move, because its dependencies have no outputs yet, as in a new
		// environment. Its state is read directly from its backend instead.
		for backend := range m.mover.Locate(side) {
			if backend.ID != "" {
				return m.mover.pullFormerState(m.ctx, side.Key, backend)
			}
		}
	}
	return file, err
}

// FindDeclaration tells whether a stack's configuration declares an address. It implements [statemove.Stacks].
func (m *moveReader) FindDeclaration(key, address string) statemove.Presence {
	if d := m.loadDeclarations(key); d != nil {
		return d.Find(d.FindRenamed(address))
	}
	return statemove.Possible
}

// FindRenamed returns the address that an object has after the moved blocks of a stack's
// configuration. It implements [statemove.Stacks].
func (m *moveReader) FindRenamed(key, address string) string {
	if d := m.loadDeclarations(key); d != nil {
		return d.FindRenamed(address)
	}
	return address
}

// loadDeclarations returns the blocks that a stack's configuration declares, or nil if the stack cannot be opened.
func (m *moveReader) loadDeclarations(key string) *rootmodule.Declarations {
	if d, known := m.declarations[key]; known {
		return d
	}
	m.declarations[key] = nil
	if key == m.mover.work.Key() {
		m.declarations[key] = readDeclarations(m.mover.work.Session())
	} else if partner, err := m.mover.openPartner(m.ctx, key); err == nil {
		defer partner.Close()
		// A Terragrunt unit's configuration can be read only after AttachState has made Terragrunt fetch it.
		if !partner.Work.IsUnit() || partner.AttachState(m.ctx, "") == nil {
			m.declarations[key] = readDeclarations(partner.Work.Session())
		}
	}
	return m.declarations[key]
}

func readDeclarations(session tofu.Session) *rootmodule.Declarations {
	// The whole file system is opened, because local modules can lie outside the repository's root.
	top := filepath.VolumeName(session.Dir()) + string(filepath.Separator)
	return rootmodule.ReadDeclarations(os.DirFS(top), filepath.ToSlash(strings.TrimPrefix(session.Dir(), top)), session.Tool().Name)
}
