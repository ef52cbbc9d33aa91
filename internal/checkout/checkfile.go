package checkout

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
)

// encryptedResults is the file of check results for a stack that uses encryption.
type encryptedResults struct {
	Ciphertext []byte `json:"encrypted"`
}

// saveResults stores the results of a plan's checks beside the plan file. The results may quote the plan's
// values, so they are encrypted if the stack encrypts its state.
func (j *Job) saveResults(planFile string, results checkResults, p *plan.Plan) error {
	if len(results) == 0 {
		return nil
	}
	data := results.encode()
	if j.Stack.Work.EncryptsState() {
		aead, err := newResultsCipher(p)
		if err != nil {
			return err
		}
		if data, err = json.Marshal(encryptedResults{aead.Seal(nil, nil, data, nil)}); err != nil {
			return err
		}
	}
	return j.Stack.Plans.SaveChecks(planFile, data)
}

// savedResults returns the check results that were stored with a saved plan. If they are missing or do not
// match the digest in the warrant, it returns no results, so that the checks run again.
func savedResults(saved *runner.Saved, b api.Binding, p *plan.Plan) checkResults {
	results := checkResults{}
	data, err := readResults(saved, p)
	if err != nil || digestOfResults(data) != b.Checks || json.Unmarshal(data, &results) != nil {
		return checkResults{}
	}
	return results
}

func readResults(saved *runner.Saved, p *plan.Plan) ([]byte, error) {
	data, err := saved.ReadChecks()
	if err != nil {
		return nil, err
	}
	var file encryptedResults
	if err := json.Unmarshal(data, &file); err != nil || file.Ciphertext == nil {
		return data, err
	}
	aead, err := newResultsCipher(p)
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, file.Ciphertext, nil)
}

// newResultsCipher derives its key from the plan's JSON, so that the results are exactly as
// readable as the plan, whichever key provider the stack uses.
func newResultsCipher(p *plan.Plan) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, p.Raw, nil, "assize check results", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
