package statemove

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

const (
	namePattern = `[\pL_][\pL\pN_-]*`
	keyPattern  = `(?:0|[1-9]\d*|"(?:[^"\\\n]|\\.)*")`
	callPattern = `module\.` + namePattern + `(?:\[` + keyPattern + `\])?`
)

var (
	moduleAddress = lazy.Regexp(`^(?:` + callPattern + `\.)*` + callPattern + `$`)
	objectAddress = lazy.Regexp(`^((?:` + callPattern + `\.)*)(` + namePattern + `)\.(` + namePattern + `)(?:\[(` + keyPattern + `)\])?$`)
)

// An Address names a managed resource or one of its instances.
type Address struct {
	Module, Type, Name string
	Key                any // nil, a string or a json.Number
}

// ParseAddress parses the address of a managed resource or instance. It reports false for the address
// of a module or a data source.
func ParseAddress(text string) (a Address, ok bool) {
	m := objectAddress().FindStringSubmatch(text)
	if m == nil || m[2] == "module" || m[2] == "data" {
		return a, false
	}
	a = Address{Module: strings.TrimSuffix(m[1], "."), Type: m[2], Name: m[3]}
	if strings.HasPrefix(m[4], `"`) {
		key, err := strconv.Unquote(m[4])
		a.Key = strings.NewReplacer("$${", "${", "%%{", "%{").Replace(key)
		return a, err == nil
	}
	if m[4] != "" {
		a.Key = json.Number(m[4])
	}
	return a, true
}

// String returns the address as the tools read it.
func (a Address) String() string {
	text := strings.TrimPrefix(a.Module+"."+a.Type+"."+a.Name, ".")
	switch key := a.Key.(type) {
	case nil:
		return text
	case string:
		return fmt.Sprintf("%s[%q]", text, strings.ReplaceAll(strings.ReplaceAll(key, "${", "$${"), "%{", "%%{"))
	}
	return fmt.Sprintf("%s[%v]", text, a.Key)
}

func (a Address) resource() Address {
	a.Key = nil
	return a
}

// addressMax is the maximum length of the from or to address of a moved entry, in bytes.
const addressMax = 500

// WrongAddress explains why a text cannot be the from or to address of a moved entry, or returns "".
func WrongAddress(text string) string {
	if _, ok := ParseAddress(text); len(text) > addressMax || !ok && !moduleAddress().MatchString(text) {
		return fmt.Sprintf("%.100q must be the address of a managed resource, an instance or a module, in at most %d bytes", text, addressMax)
	}
	return ""
}

// WrongPair explains why objects cannot move between two valid addresses, or returns "".
func WrongPair(from, to string) string {
	a, _ := ParseAddress(from)
	b, _ := ParseAddress(to)
	if a.Type != b.Type || from == "" && to != "" {
		return "from and to must both be modules, or resources of one type"
	}
	return ""
}

// covers reports whether the address outer, such as that of a module or a resource, includes an object's address. An empty
// outer includes every object.
func covers(outer, address string) bool {
	rest, found := strings.CutPrefix(address, outer)
	return found && (outer == "" || rest == "" || rest[0] == '.' || rest[0] == '[')
}

// NewAddress returns the address that a move gives to one of its objects.
func NewAddress(m api.StateMove, address string) string {
	return m.To + strings.TrimPrefix(address, m.From)
}
