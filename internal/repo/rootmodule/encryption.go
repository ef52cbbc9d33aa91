package rootmodule

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// EncryptionVariable holds OpenTofu encryption settings that override the configuration's.
const EncryptionVariable = "TF_ENCRYPTION"

// EncryptsPlans reports whether the value of [EncryptionVariable] has a plan block.
func EncryptsPlans(settings string) bool {
	body, _ := parseEncryption(settings)
	return len(tfconfig.FindBlocks(body, "plan")) > 0
}

// HasStateFallback reports whether the value of [EncryptionVariable] has a fallback method for the state.
func HasStateFallback(settings string) bool {
	body, _ := parseEncryption(settings)
	return hasStateFallback(body)
}

func hasStateFallback(encryption hcl.Body) bool {
	for _, state := range tfconfig.FindBlocks(encryption, "state") {
		if len(tfconfig.FindBlocks(state.Body, "fallback")) > 0 {
			return true
		}
	}
	return false
}

func parseEncryption(settings string) (body hcl.Body, isJSON bool) {
	name := EncryptionVariable
	if isJSON = strings.HasPrefix(strings.TrimSpace(settings), "{"); isJSON {
		name += ".json"
	}
	body, _ = tfconfig.Parse([]byte(settings), name)
	return body, isJSON
}

// minIterations is the lowest number of PBKDF2 iterations that OpenTofu accepts. A random passphrase needs no more.
const minIterations = 200_000

// WithPlanKey returns a value for [EncryptionVariable] under which plan files are
// encrypted with passphrase. The rest of settings, such as state encryption, is kept.
// name must be an identifier that the configuration does not use for a key or method.
func WithPlanKey(settings, name, passphrase string) string {
	body, isJSON := parseEncryption(settings)
	data := []byte(settings)
	if isJSON {
		for _, block := range tfconfig.FindBlocks(body, "plan") {
			blankRange(data, block.TypeRange)
			copy(data[block.TypeRange.Start.Byte:], `"//"`)
		}
		type object = map[string]any
		own, _ := json.Marshal(object{ // maps of strings and numbers always encode
			"key_provider": object{"pbkdf2": object{name: object{"passphrase": passphrase, "iterations": minIterations}}},
			"method":       object{"aes_gcm": object{name: object{"keys": "${key_provider.pbkdf2." + name + "}"}}},
			"plan":         object{"method": "method.aes_gcm." + name},
		})
		return string(appendJSONBody(data, own))
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, block := range native.Blocks {
			if block.Type == "plan" {
				blankRange(data, block.Range())
			}
		}
	}
	return fmt.Sprintf(`%s
key_provider "pbkdf2" %[2]q {
  passphrase = %[3]q
  iterations = %[4]d
}
method "aes_gcm" %[2]q {
  keys = key_provider.pbkdf2.%[2]s
}
plan {
  method = method.aes_gcm.%[2]s
}
`, data, name, passphrase, minIterations)
}
