package providerhost

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/vmihailenco/msgpack/v5"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
	"github.com/assize-iac/assize/internal/tofu/refresh"
)

// This file implements a minimal refresh. The provider host answers a plan's ReadResource calls from the stored state,
// and afterwards really reads only the objects that the plan depends on.

// MinimalRefresh makes a provider host answer ReadResource calls from the stored state, and postpone the real calls
// until [Host.Confirm].
type MinimalRefresh struct {
	// Read lists the objects that a minimal refresh reads at once instead of postponing the read, by [refresh.Key].
	Read        []string
	Parallelism int
}

// A Confirmation is the result of reading, after a minimal refresh's plan, the objects that the plan depends on.
type Confirmation struct {
	Read    []string // the keys of the objects that the plan depends on
	Changed bool     // an object differs from its stored state, or cannot be read
	Unread  int      // the number of objects that were not read
}

// Field numbers of ReadResource and UpgradeResourceState, in protocols 5 and 6.
const (
	typeNameField = 1 // in the requests of ReadResource and UpgradeResourceState
	stateField    = 1 // in the responses of ReadResource and UpgradeResourceState

	storedVersionField = 2

	currentStateField    = 2
	currentIdentityField = 6
	privateField         = 3 // in both the request and the response of ReadResource
	readDiagnosticsField = 2
	deferredField        = 4
	newIdentityField     = 5
)

type postponedRead struct {
	key, method string
	request     []byte
	provider    *process
}

// postponedReads holds the ReadResource calls that a minimal refresh has postponed. All provider proxies of a host
// share it.
type postponedReads struct {
	parallelism int
	required    map[string]bool
	identities  atomic.Bool // the tool stores resource identities

	// stored has the keys of the objects that the state holds in their current schema. Only their reads can be
	// postponed, because an imported object, or an object in an older schema, is incomplete until it is read.
	stored sync.Map // the keys are from [refresh.Key]

	mu    sync.Mutex
	reads []postponedRead
}

func newPostponedReads(m *MinimalRefresh) *postponedReads {
	if m == nil {
		return nil
	}
	return &postponedReads{parallelism: max(m.Parallelism, 1), required: setOf(m.Read)}
}

func setOf(keys []string) map[string]bool {
	set := map[string]bool{}
	for _, key := range keys {
		set[key] = true
	}
	return set
}

func (r *postponedReads) list() []postponedRead {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.reads)
}

// forwardUpgrade forwards an UpgradeResourceState call, and notes the object if the state already holds it in
// the current schema.
func (r *postponedReads) forwardUpgrade(method string, stream grpc.ServerStream, provider *process, s schema) error {
	var request []byte
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	response, err := provider.invokeMethod(stream.Context(), method, request)
	if err != nil {
		return err
	}

	name := string(fieldOf(request, typeNameField))
	if attributes := decodeObject(fieldOf(response, stateField)); attributes != nil && bytes.Equal(fieldOf(request, storedVersionField), s.versionOf(name)) {
		r.stored.Store(refresh.Key(name, attributes), true)
	}
	return stream.SendMsg(&response)
}

// postponeRead answers a ReadResource call with the object's stored state, and records the read for later. It
// forwards the call to the provider if the object has to be read now.
func (r *postponedReads) postponeRead(method string, stream grpc.ServerStream, provider *process) error {
	var request []byte
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	key := refresh.Key(string(fieldOf(request, typeNameField)), decodeObject(fieldOf(request, currentStateField)))
	if _, stored := r.stored.Load(key); !stored || r.required[key] {
		return forwardCall(method, &peekedStream{ServerStream: stream, request: request}, provider.conn)
	}

	provider.kept.Store(true)
	r.mu.Lock()
	r.reads = append(r.reads, postponedRead{key, method, request, provider})
	r.mu.Unlock()

	response := providerrpc.AppendField(nil, stateField, fieldOf(request, currentStateField))
	if private := fieldOf(request, privateField); len(private) > 0 {
		response = providerrpc.AppendField(response, privateField, private)
	}
	if identity := fieldOf(request, currentIdentityField); len(identity) > 0 {
		response = providerrpc.AppendField(response, newIdentityField, identity)
	}
	return stream.SendMsg(&response)
}

// confirm makes the ReadResource calls that a minimal refresh has postponed, except for the objects in unneeded. It
// stops at the first object that has changed, because the plan is then repeated, and reads all the needed objects
// anyway.
func (r *postponedReads) confirm(ctx context.Context, unneeded []string) (c Confirmation) {
	skipped := setOf(unneeded)
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(r.parallelism)
	for _, read := range r.list() {
		if skipped[read.key] {
			c.Unread++
			continue
		}
		c.Read = append(c.Read, read.key)
		reading.Go(func() error {
			response, err := read.provider.invokeMethod(ctx, read.method, read.request)
			if err == nil && !r.isUnchanged(read.request, response) {
				return errors.New("the object has changed")
			}
			return err
		})
	}
	c.Changed = reading.Wait() != nil
	return c
}

func (r *postponedReads) isUnchanged(request, response []byte) bool {
	same := func(a, b []byte) bool { return reflect.DeepEqual(decodeObject(a), decodeObject(b)) }
	_, warns := providerrpc.Lookup(response, readDiagnosticsField)
	_, defers := providerrpc.Lookup(response, deferredField)
	if r.identities.Load() && !same(fieldOf(request, currentIdentityField, 1), fieldOf(response, newIdentityField, 1)) {
		return false
	}
	return !warns && !defers && bytes.Equal(fieldOf(request, privateField), fieldOf(response, privateField)) &&
		same(fieldOf(request, currentStateField), fieldOf(response, stateField))
}

// fieldOf returns a field of nested messages, or nil.
func fieldOf(message []byte, numbers ...protowire.Number) []byte {
	for _, number := range numbers {
		message, _ = providerrpc.Lookup(message, number)
	}
	return message
}

// decodeObject returns the attributes in a DynamicValue, or nil.
func decodeObject(value []byte) (attributes map[string]any) {
	const msgpackField, jsonField = 1, 2
	var err error
	if packed := fieldOf(value, msgpackField); len(packed) > 0 {
		err = msgpack.Unmarshal(packed, &attributes)
	} else {
		err = json.Unmarshal(fieldOf(value, jsonField), &attributes)
	}
	if err != nil {
		return nil
	}
	return attributes
}
