package rootmodule

import (
	"archive/zip"
	"encoding/json"
	"io"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"
	"github.com/zclconf/go-cty/cty/msgpack"
	"google.golang.org/protobuf/encoding/protowire"
)

// planMax limits the uncompressed size of the plan inside a plan file.
const planMax = 1 << 30

// PlanFileValues returns the variables stored in a saved plan. It reads the plan file directly, because the tools need some of
// these variables before they can show the plan as JSON. ok is false for an encrypted or unrecognised file.
//
// Both tools write a ZIP archive whose entry tfplan is a protocol buffer. Its field 2
// maps each name to a message with the MessagePack value in field 1.
func PlanFileValues(file string) (values Values, ok bool) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, false
	}
	defer archive.Close()
	entry, err := archive.Open("tfplan")
	if err != nil {
		return nil, false
	}
	defer entry.Close()
	message, err := io.ReadAll(io.LimitReader(entry, planMax))
	if err != nil {
		return nil, false
	}
	values = Values{}
	for _, pair := range bytesFields(message, 2) {
		for _, name := range bytesFields(pair, 1) {
			for _, dynamic := range bytesFields(pair, 2) {
				for _, packed := range bytesFields(dynamic, 1) {
					if value, err := msgpack.Unmarshal(packed, cty.DynamicPseudoType); err == nil {
						values[string(name)] = Value{value: value}
					}
				}
			}
		}
	}
	return values, true
}

// bytesFields returns the content of each length-delimited field with the number want in a protocol buffer message.
func bytesFields(message []byte, want protowire.Number) (fields [][]byte) {
	for len(message) > 0 {
		number, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			break
		}
		if number == want && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(message)
			field, _ := protowire.ConsumeBytes(message[tag:])
			fields = append(fields, field)
		}
		message = message[length:]
	}
	return fields
}

// JSONValues converts the decoded variables of a plan's JSON.
func JSONValues(variables map[string]any) Values {
	values := Values{}
	for name, variable := range variables {
		var value ctyjson.SimpleJSONValue
		if data, err := json.Marshal(variable); err == nil && value.UnmarshalJSON(data) == nil {
			values[name] = Value{value: value.Value}
		}
	}
	return values
}
