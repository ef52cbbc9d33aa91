package rootmodule

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/sha512"
	"encoding/json"
)

// DecryptPlan returns the archive in a plan file that OpenTofu encrypted with the settings of [WithPlanKey]. It assumes the
// default hash function and key length, because WithPlanKey sets neither.
func DecryptPlan(saved []byte, name, passphrase string) ([]byte, error) {
	var envelope struct {
		Meta map[string][]byte `json:"meta"`
		Data []byte            `json:"encrypted_data"`
	}
	if err := json.Unmarshal(saved, &envelope); err != nil {
		return nil, err
	}
	var meta struct{ Salt []byte }
	if err := json.Unmarshal(envelope.Meta["key_provider.pbkdf2."+name], &meta); err != nil {
		return nil, err
	}
	key, err := pbkdf2.Key(sha512.New, passphrase, meta.Salt, minIterations, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block) // the nonce precedes the ciphertext
	if err != nil {
		return nil, err
	}
	return gcm.Open(nil, nil, envelope.Data, nil)
}
