package migrate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A journal records, by key, the objects that passes have copied. The destination stores it. If the journal lists an
// object that the destination lacks, that object was removed on purpose.
type journal struct {
	mu      sync.Mutex
	stored  map[string]string // the journal's entries at the destination; nil if the user may not read them
	changes map[string]string // this pass's changes to the journal; the value "" removes a key
}

const reasonRemoved = "it was copied earlier and has been removed here since; --restore with this name copies it again"

func (m *Migration) readJournal(ctx context.Context) error {
	request := func(paging v1.Paging) httpbind.Request {
		return v1.ListMigrationCopies{Organisation: m.destination.Organisation, Paging: paging}
	}

	stored := map[string]string{}
	for c, err := range client.All[v1.MigrationCopy](ctx, m.destination.Client, request) {
		if err != nil && problem.Code(err) == api.Forbidden {
			m.warnings = append(m.warnings, "You may not read the record of earlier copies, so this copy restores anything that was removed since.")
			return nil
		} else if err != nil {
			return err
		}
		stored[c.Key] = c.Object
	}
	m.journal.stored = stored
	return nil
}

// SaveJournal stores at the destination which objects the last pass has copied or found there. [Migration.Copy] calls
// it itself.
func (m *Migration) SaveJournal(ctx context.Context) error {
	j := &m.journal
	var unsaved []v1.MigrationCopy
	for key, object := range j.changes {
		if j.stored != nil && j.stored[key] != object {
			unsaved = append(unsaved, v1.MigrationCopy{Key: key, Object: object})
		}
	}

	// Save the journal even after an interrupt, so that the objects copied so far are not forgotten.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	for batch := range slices.Chunk(unsaved, 400) {
		if err := m.destination.Ask(ctx, v1.SaveMigrationCopies{Organisation: m.destination.Organisation, Copies: batch}, nil); err != nil {
			return err
		}
		for _, c := range batch {
			j.stored[c.Key] = c.Object
		}
	}
	return nil
}

// journalKey identifies a copy. parts include the ID of its parent at the destination, so that a
// restored parent gets its children again.
func (p *pass) journalKey(kind string, parts ...string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", strings.ToLower(p.source.Address()), kind, parts)))
}

// objectKey returns an object's key in the journal. The key includes the attributes by which the object is matched, so
// an object that is renamed at the source counts as new.
func (p *pass) objectKey(o object) string {
	switch o.kind {
	case kindWorkspace:
		return p.journalKey(o.kind, o.sourceID)
	case kindMember:
		return p.journalKey(o.kind, strings.ToLower(o.name))
	case kindAccess, kindTrigger:
		return p.journalKey(o.kind, o.sourceID, o.collection, o.One("team").ID, o.One("workspace").ID, o.One("project").ID, o.One("sourceable").ID)
	}
	return p.journalKey(o.kind, o.sourceID, strings.ToLower(o.collection), o.Name(), o.Text("key"), o.Text("category"))
}

// remember notes a copy's ID, or forgets the copy if id is "".
func (p *pass) remember(key, id string) {
	p.journal.mu.Lock()
	defer p.journal.mu.Unlock()
	p.journal.changes[key] = id
}

// staysRemoved reports whether an object that the destination lacks was copied before and then deleted, and so must not
// be copied again. If so, it lists the object in the report.
func (p *pass) staysRemoved(key, kind, name string) bool {
	if p.journal.stored[key] == "" || slices.Contains(p.Restore, name) || slices.Contains(p.Restore, "all") {
		return false
	}

	p.recordOmission(kind, name, reasonRemoved)
	return true
}

// createPart creates something that belongs to the object with the ID parent, such as a tag. It creates nothing if an
// earlier copy was deleted at the destination.
func (p *pass) createPart(key, parent, kind, name string, write func() error) error {
	if p.staysRemoved(key, kind, name) {
		return nil
	}

	err := p.applyChange(kind, name, created, write)
	if err == nil {
		p.remember(key, parent)
	}
	return err
}

// isRemoved reports whether the copy of a source object was deleted at the destination and must not be created again.
func (p *pass) isRemoved(sourceID string) (is bool) {
	p.withLock(func() { is = p.gone[sourceID] })
	return is
}
