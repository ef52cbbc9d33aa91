package providerrpc

import "google.golang.org/protobuf/encoding/protowire"

// A Field is one field of an encoded message.
type Field struct {
	Number  protowire.Number
	Value   []byte // the field's bytes, without the protobuf tag and length
	Encoded []byte
}

// Fields splits an encoded protocol buffer message into its fields, without decoding their values.
func Fields(message []byte) (fields []Field, err error) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		_, _, tag := protowire.ConsumeTag(message)
		value := message[tag:size]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		fields, message = append(fields, Field{number, value, message[:size]}), message[size:]
	}
	return fields, nil
}

// Lookup returns the last value of a field. An invalid message has no fields.
func Lookup(message []byte, number protowire.Number) (value []byte, found bool) {
	fields, _ := Fields(message)
	for _, f := range fields {
		if f.Number == number {
			value, found = f.Value, true
		}
	}
	return value, found
}

// AppendField appends a string, bytes or message field to a message.
func AppendField(message []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(message, number, protowire.BytesType), value)
}
