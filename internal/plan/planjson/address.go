package planjson

import "github.com/assize-iac/assize/internal/support/lazy"

// InstanceKeys matches each instance key of an address, with its brackets. The first group is the key.
var InstanceKeys = lazy.Regexp(`\[("([^"\\]|\\.)*"|\d+)\]`)

// WithoutKeys removes the instance keys from an address.
func WithoutKeys(address string) string { return InstanceKeys().ReplaceAllString(address, "") }
