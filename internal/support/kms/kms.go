// Package kms protects the server's encryption keys with AWS KMS. A key is stored as KMS
// ciphertext and decrypted once at startup, so requests never wait for KMS.
// See docs/operations/artifacts.md#aws-kms.
package kms

import (
	"context"
	"encoding/base64"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Prefix begins a key file entry of the form awskms:KEY-ARN:BASE64-CIPHERTEXT.
const Prefix = "awskms:"

const timeout = time.Minute

// encryptionContext returns the KMS encryption context of every key. It is part of the stored format, so it must not change.
// KMS key policies can require it.
func encryptionContext() map[string]string { return map[string]string{"assize": "artifact-key"} }

// Generate returns a key file entry for a new 256-bit key, encrypted under the KMS key with the given ID, alias or ARN.
func Generate(ctx context.Context, keyID string) (string, error) {
	if keyID == "" {
		return "", problem.New(api.Invalid, "invalid KMS key: must be an ID, alias or ARN").WithHint("--kms-key alias/assize")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := newClient(ctx, keyID)
	if err != nil {
		return "", err
	}
	out, err := client.GenerateDataKeyWithoutPlaintext(ctx, &kms.GenerateDataKeyWithoutPlaintextInput{
		KeyId: &keyID, KeySpec: types.DataKeySpecAes256, EncryptionContext: encryptionContext(),
	})
	if err != nil {
		return "", keyError(keyID, "GenerateDataKeyWithoutPlaintext", err)
	}
	// The response has the key's ARN, which stays valid when an alias is repointed.
	return Prefix + aws.ToString(out.KeyId) + ":" + base64.RawURLEncoding.EncodeToString(out.CiphertextBlob), nil
}

const entryFormat = `^` + Prefix + `(arn:[a-z-]+:kms:[a-z0-9-]+:\d+:key/[a-z0-9-]+):([\w-]+)$`

// Decrypt asks KMS to decrypt a key file entry, and returns the plain key.
func Decrypt(ctx context.Context, entry string) ([]byte, error) {
	invalid := problem.New(api.Invalid, "invalid KMS key entry: must be %sKEY-ARN:CIPHERTEXT", Prefix).
		WithHint("use the whole line printed by: assize server keygen --kms-key KEY")
	parts := regexp.MustCompile(entryFormat).FindStringSubmatch(entry)
	if parts == nil {
		return nil, invalid
	}
	keyID := parts[1]
	ciphertext, err := base64.RawURLEncoding.DecodeString(parts[2])
	if err != nil {
		return nil, invalid
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := newClient(ctx, keyID)
	if err != nil {
		return nil, err
	}
	out, err := client.Decrypt(ctx, &kms.DecryptInput{KeyId: &keyID, CiphertextBlob: ciphertext, EncryptionContext: encryptionContext()})
	if err != nil {
		return nil, keyError(keyID, "Decrypt", err)
	}
	return out.Plaintext, nil
}

// newClient returns a KMS client with the SDK's standard settings. If keyID is an ARN, the client uses the key's region.
func newClient(ctx context.Context, keyID string) (*kms.Client, error) {
	key, _ := arn.Parse(keyID)
	cfg, err := config.LoadDefaultConfig(ctx, config.WithRegion(key.Region))
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid AWS configuration: %w", err)
	}
	return kms.NewFromConfig(cfg), nil
}

func keyError(keyID, action string, err error) error {
	return problem.New(api.Unavailable, "cannot use the KMS key %s: %w", keyID, err).
		WithHint("check the AWS region and credentials, that the key is symmetric and enabled, and that kms:%s is allowed", action)
}
