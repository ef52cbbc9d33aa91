package simtest

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// The model copies what the real store encodes, because JSON would take most of its time.

// EncodeRecord returns the number of a copy.
func (m *memory) EncodeRecord(record any) ([]byte, error) {
	stored := reflect.New(reflect.TypeOf(record).Elem()).Interface()
	copyRecord(stored, record)
	m.records = append(m.records, stored)
	return strconv.AppendInt(nil, int64(len(m.records)-1), 10), nil
}

func (m *memory) DecodeRecord(stored []byte, record any) error {
	if found := m.findRecord(stored); found != nil {
		copyRecord(record, found)
	}
	return nil
}

// findRecord returns nil for a subject that has not been saved.
func (m *memory) findRecord(stored []byte) any {
	if len(stored) == 0 {
		return nil
	}
	n, err := strconv.Atoi(string(stored))
	must(err)
	return m.records[n]
}

var emptyRecord flow.Record

// queryRecord returns what SQL can read of a subject's record.
func (m *memory) queryRecord(s *subjectRow) *flow.Record {
	record, _ := m.findRecord(s.Record).(*flow.Record)
	return cmp.Or(record, &emptyRecord)
}

var detachers sync.Map // by type

func copyRecord(to, from any) {
	v := reflect.ValueOf(to).Elem()
	v.Set(reflect.ValueOf(from).Elem())
	detach, known := detachers.Load(v.Type())
	if !known {
		detach, _ = detachers.LoadOrStore(v.Type(), newDetacher(v.Type(), false))
	}
	detach.(detacher)(v)
}

// A detacher makes a shallow copy deep, and drops from it what JSON would lose.
type detacher func(reflect.Value)

// newDetacher returns nil for a type that needs none.
func newDetacher(t reflect.Type, omitEmpty bool) detacher {
	switch t.Kind() {
	case reflect.Struct:
		return newStructDetacher(t)
	case reflect.Interface:
		panic("a record must have a fixed type")
	case reflect.Pointer, reflect.Slice, reflect.Map:
	default:
		return nil
	}

	inner := newDetacher(t.Elem(), false)
	return func(v reflect.Value) {
		switch {
		case v.IsNil():
		case v.Kind() == reflect.Pointer:
			v.Set(inner.copyValue(v.Elem()).Addr())
		case omitEmpty && v.Len() == 0:
			v.SetZero()
		case v.Kind() == reflect.Slice:
			v.SetCap(v.Len())
			v.Grow(1) // moves it to a new array
			for i := 0; inner != nil && i < v.Len(); i++ {
				inner(v.Index(i))
			}
		case t == reflect.TypeFor[map[string]string]():
			v.Set(reflect.ValueOf(maps.Clone(v.Interface().(map[string]string))))
		default:
			entries := reflect.MakeMap(t)
			for i := v.MapRange(); i.Next(); {
				entries.SetMapIndex(i.Key(), inner.copyValue(i.Value()))
			}
			v.Set(entries)
		}
	}
}

func (detach detacher) copyValue(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	if c.Set(v); detach != nil {
		detach(c)
	}
	return c
}

func newStructDetacher(t reflect.Type) detacher {
	if t == reflect.TypeFor[time.Time]() {
		return nil
	}
	var indexes []int
	var fields []detacher
	for f := range t.Fields() {
		detach := func(v reflect.Value) { reflect.NewAt(f.Type, v.Addr().UnsafePointer()).Elem().SetZero() }
		if tag := f.Tag.Get("json"); tag != "-" && (f.IsExported() || f.Anonymous) {
			detach = newDetacher(f.Type, strings.Contains(tag, ",omitempty"))
		}
		if detach != nil {
			indexes, fields = append(indexes, f.Index[0]), append(fields, detach)
		}
	}
	if len(fields) == 0 {
		return nil
	}
	return func(v reflect.Value) {
		for i, detach := range fields {
			detach(v.Field(indexes[i]))
		}
	}
}

// copyRollout copies all that a pass changes in place. It reuses the memory of c, which may be nil.
func copyRollout(c, r *hosted.Rollout) *hosted.Rollout {
	if c == nil {
		c = &hosted.Rollout{}
	}
	members := c.Members
	for len(members) < len(r.Members) {
		members = append(members, &hosted.Member{})
	}

	*c = *r
	c.Members, c.Diffs = members[:len(r.Members)], maps.Clone(r.Diffs)
	c.Warnings, c.Notices, c.Approvers = slices.Clone(r.Warnings), slices.Clone(r.Notices), slices.Clone(r.Approvers)
	for i, m := range r.Members {
		*members[i] = *m
		members[i].Ties.Dependents = slices.Clone(m.Ties.Dependents)
		if m.Review != nil {
			members[i].Review = new(*m.Review)
		}
	}
	return c
}
