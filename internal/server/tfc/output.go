package tfc

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func outputRoutes() []route {
	return []route{
		{pattern: "GET /api/v2/state-versions/{version}/outputs", do: listOutputs},
		{pattern: "GET /api/v2/workspaces/{workspace}/current-state-version-outputs", do: currentOutputs},
		{pattern: "GET /api/v2/state-version-outputs/{output}", do: readOutput},
	}
}

// An outputDoc is an output of a version.
type outputDoc struct {
	ID        string `jsonapi:"primary,state-version-outputs"`
	Name      string `jsonapi:"attr,name"`
	Sensitive bool   `jsonapi:"attr,sensitive"`
	Type      string `jsonapi:"attr,type"`
	Value     any    `jsonapi:"attr,value"`
	// DetailedType is the type in the tools' notation. If it is null, as for an encrypted state,
	// clients read the whole state instead.
	DetailedType any `jsonapi:"attr,detailed-type"`
}

// An output's ID encodes its state version and its position in it.
const outputPrefix = "out_"

func outputID(version string, index int) string {
	return outputPrefix + strings.TrimPrefix(version, state.VersionID) + "_" + strconv.Itoa(index)
}

func outputAt(id string) (version string, index int, ok bool) {
	version, digits, _ := strings.Cut(strings.TrimPrefix(id, outputPrefix), "_")
	index, err := strconv.Atoi(digits)
	version = state.VersionID + version
	return version, index, err == nil && index >= 0 && outputID(version, index) == id
}

// newOutputDoc returns an output's document, omitting a hidden value.
func newOutputDoc(version string, index int, o state.Output, hide bool) *outputDoc {
	d := &outputDoc{ID: outputID(version, index), Name: o.Name, Sensitive: o.Sensitive, Type: simpleType(o.Type)}
	if len(o.Type) > 0 {
		d.DetailedType = o.Type
	}
	if len(o.Value) > 0 && !hide {
		d.Value = o.Value
	}
	return d
}

// simpleType reduces a type to one word: "string", "number", "bool", "array" or "map".
func simpleType(detailed json.RawMessage) string {
	var word string
	if json.Unmarshal(detailed, &word) == nil {
		return word
	}
	var parts []json.RawMessage
	if json.Unmarshal(detailed, &parts) != nil || len(parts) == 0 || json.Unmarshal(parts[0], &word) != nil {
		return ""
	}
	if slices.Contains([]string{"list", "set", "tuple"}, word) {
		return "array"
	}
	return "map"
}

// outputDocs returns the outputs of a version that the client may read. Sensitive values require
// permission to read the state, and are always omitted if hide is set.
func (r *request) outputDocs(version string, hide bool) ([]*outputDoc, error) {
	found, err := r.control.Outputs(r.Context(), r.who, version)
	docs := []*outputDoc{}
	for i, o := range found {
		doc := newOutputDoc(version, i, o, hide && o.Sensitive)
		// tofu and terraform decode numbers as float64, which would lose precision here. Omitting the output's type
		// makes them read the state itself instead.
		if r.cliName() != "" && exceedsFloat64(o.Value) && r.mayReadState(version) {
			doc.DetailedType = nil
		}
		docs = append(docs, doc)
	}
	return docs, err
}

func (r *request) mayReadState(version string) (allowed bool) {
	err := r.view(func(v *postgres.View) (err error) {
		_, allowed, err = v.ReadOutputs(r.Context(), r.who, version)
		return err
	})
	return err == nil && allowed
}

// exceedsFloat64 reports whether a JSON value has a number that a float64 would change.
// The tools write numbers without an exponent.
func exceedsFloat64(value json.RawMessage) bool {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		if n, ok := token.(json.Number); ok {
			if f, err := n.Float64(); err != nil || strconv.FormatFloat(f, 'f', -1, 64) != n.String() {
				return true
			}
		}
	}
	return false
}

func listOutputs(r *request) (apiResponse, error) {
	docs, err := r.outputDocs(r.PathValue("version"), false)
	p := r.parsePaging()
	return pageResponse(slicePage(docs, &p), p), err
}

// currentOutputs returns all outputs in one page, because clients do not paginate. A workspace
// without a state has none.
func currentOutputs(r *request) (apiResponse, error) {
	var v postgres.StateVersion
	var none bool
	err := r.view(func(view *postgres.View) (err error) {
		if v, err = view.CurrentOutputs(r.Context(), r.who, r.PathValue("workspace")); problem.Code(err) == api.NotFound {
			_, err = view.Stack(r.Context(), r.who, r.PathValue("workspace"))
			none = err == nil
		}
		return err
	})
	if err != nil || none {
		return okResponse([]*outputDoc{}), err
	}
	docs, err := r.outputDocs(v.ID, true)
	// Omit the sensitive outputs if the caller may not read them. tofu and terraform fetch every sensitive output in
	// this list, and print nothing if one is refused.
	if r.cliName() != "" && !r.mayReadState(v.ID) {
		docs = slices.DeleteFunc(docs, func(d *outputDoc) bool { return d.Sensitive })
	}
	return okResponse(docs), err
}

func readOutput(r *request) (apiResponse, error) {
	version, index, found := outputAt(r.PathValue("output"))
	if !found {
		return apiResponse{}, notFoundError()
	}
	o, err := r.control.Output(r.Context(), r.who, version, index)
	return okResponse(newOutputDoc(version, index, o, false)), err
}
