package evidence

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"

	"github.com/secure-systems-lab/go-securesystemslib/dsse"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const payloadType = "application/vnd.in-toto+json"

// keyPair adapts an Ed25519 key to package dsse. Verifying needs no private key.
type keyPair struct {
	public  ed25519.PublicKey
	private ed25519.PrivateKey
}

func (k keyPair) KeyID() (string, error)   { return dsse.SHA256KeyID(k.public) }
func (k keyPair) Public() crypto.PublicKey { return k.public }

func (k keyPair) Sign(_ context.Context, data []byte) ([]byte, error) {
	return ed25519.Sign(k.private, data), nil
}

func (k keyPair) Verify(_ context.Context, data, signature []byte) error {
	if !ed25519.Verify(k.public, data, signature) {
		return errors.New("invalid signature")
	}
	return nil
}

// Sign returns the statement's envelope as JSON.
func Sign(ctx context.Context, s Statement, key ed25519.PrivateKey) ([]byte, error) {
	payload, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	signer, err := dsse.NewEnvelopeSigner(keyPair{key.Public().(ed25519.PublicKey), key})
	if err != nil {
		return nil, err
	}
	envelope, err := signer.SignPayload(ctx, payloadType, payload)
	if err != nil {
		return nil, err
	}
	return json.Marshal(envelope)
}

// PublicKey returns the public half of key as PEM, and the ID that its signatures carry.
func PublicKey(key ed25519.PrivateKey) (text, id string, err error) {
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return "", "", err
	}
	id, err = dsse.SHA256KeyID(key.Public())
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), id, err
}

func parsePublicKey(text []byte) (ed25519.PublicKey, error) {
	if block, _ := pem.Decode(text); block != nil {
		parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
		if key, ok := parsed.(ed25519.PublicKey); ok && err == nil {
			return key, nil
		}
	}
	return nil, problem.New(api.Invalid, "invalid key: must be an Ed25519 public key in PEM format").WithHint("assize run public-key > assize.pub")
}

// Verify returns the statement in an envelope, if the key in keyPEM signed it.
func Verify(ctx context.Context, data, keyPEM []byte) (Statement, error) {
	key, err := parsePublicKey(keyPEM)
	if err != nil {
		return Statement{}, err
	}
	var envelope dsse.Envelope
	if json.Unmarshal(data, &envelope) != nil || envelope.Payload == "" || len(envelope.Signatures) > 16 {
		return Statement{}, problem.New(api.Invalid, "invalid evidence: must be one DSSE envelope with at most 16 signatures").
			WithHint("assize run evidence RUN > evidence.json")
	}
	verifier, err := dsse.NewEnvelopeVerifier(keyPair{public: key})
	if err != nil {
		return Statement{}, err
	}
	_, payload, err := verifier.VerifyAndDecode(ctx, &envelope)
	if err != nil {
		return Statement{}, problem.New(api.Refused, "the evidence was changed, or was not signed with this key").
			WithHint("use the public key of the server that exported it")
	}
	var s Statement
	if envelope.PayloadType != payloadType || json.Unmarshal(payload, &s) != nil || s.Type != statementType || s.PredicateType != predicateType {
		return Statement{}, problem.New(api.Refused, "the signed statement is not run evidence that this version can read").WithHint("upgrade assize")
	}
	return s, nil
}
