package daemon

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"time"
)

// A Value adapts a setting to a command-line flag.
type Value interface {
	String() string
	Set(text string) error
	Type() string // the value's placeholder in help
}

type textValue struct {
	to    *string
	shape string
}

func (v textValue) String() string        { return *v.to }
func (v textValue) Set(text string) error { *v.to = text; return nil }
func (v textValue) Type() string          { return v.shape }

// A listValue holds comma-separated items. The first Set replaces the default and later ones
// append, so that the flag can be repeated.
type listValue struct {
	textValue
	changed bool
}

func newListValue(to *string, shape string) *listValue {
	return &listValue{textValue: textValue{to, shape}}
}

func (v *listValue) Set(text string) error {
	if v.changed && *v.to != "" && text != "" {
		text = *v.to + "," + text
	}
	*v.to, v.changed = text, true
	return nil
}

type boolValue struct{ to *bool }

func (v boolValue) String() string { return strconv.FormatBool(*v.to) }
func (v boolValue) Type() string   { return "bool" }
func (v boolValue) Set(text string) (err error) {
	*v.to, err = strconv.ParseBool(text)
	return err
}

type durationValue struct{ to *time.Duration }

func (v durationValue) String() string { return v.to.String() }
func (v durationValue) Type() string   { return "TIME" }
func (v durationValue) Set(text string) (err error) {
	*v.to, err = time.ParseDuration(text)
	if err != nil && strings.HasSuffix(text, "d") {
		return errors.New("the largest unit is h; write 30 days as 720h")
	}
	return err
}

type levelValue struct{ to *slog.Level }

func (v levelValue) String() string { return strings.ToLower(v.to.String()) }
func (v levelValue) Type() string   { return "LEVEL" }
func (v levelValue) Set(text string) error {
	if v.to.UnmarshalText([]byte(text)) != nil {
		return errors.New("must be debug, info, warn or error")
	}
	return nil
}

// splitList splits a setting at commas and spaces.
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
}
