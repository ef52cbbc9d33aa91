// Package federation signs workload identity tokens, and verifies credential profiles
// by exchanging tokens with the clouds.
package federation

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/assize-iac/assize/internal/worker/workload"
)

// GenerateKey returns a new key's RFC 7638 thumbprint, its public JWK and its private
// encoding. It is an RSA key because all three clouds accept RS256.
func GenerateKey() (id string, public, private []byte, err error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return "", nil, nil, err
	}
	encode := base64.RawURLEncoding.EncodeToString
	e, n := encode(big.NewInt(int64(key.E)).Bytes()), encode(key.N.Bytes())
	thumbprint := sha256.Sum256(fmt.Appendf(nil, `{"e":%q,"kty":"RSA","n":%q}`, e, n))
	id = encode(thumbprint[:])
	public, err = json.Marshal(map[string]string{"kty": "RSA", "use": "sig", "alg": "RS256", "kid": id, "e": e, "n": n})
	return id, public, x509.MarshalPKCS1PrivateKey(key), err
}

// A Signer issues tokens with one key.
type Signer struct {
	issuer, id string
	key        *rsa.PrivateKey
}

// NewSigner takes the results of [GenerateKey].
func NewSigner(issuer, id string, private []byte) (Signer, error) {
	key, err := x509.ParsePKCS1PrivateKey(private)
	return Signer{issuer, id, key}, err
}

// Sign returns a token. It is backdated, because a cloud's clock can be behind ours.
func (s Signer) Sign(claims map[string]any, expires time.Time) (string, error) {
	issued := time.Now().Add(-30 * time.Second)
	all := jwt.MapClaims{"iss": s.issuer, "jti": rand.Text(), "iat": issued.Unix(), "nbf": issued.Unix(),
		"exp": min(expires.Unix(), issued.Add(workload.TokenLifetimeMax).Unix())}
	maps.Copy(all, claims)
	token := jwt.NewWithClaims(jwt.SigningMethodRS256, all)
	token.Header["kid"] = s.id
	return token.SignedString(s.key)
}
