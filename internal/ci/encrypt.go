package ci

import (
	"compress/gzip"
	"errors"
	"io"

	"filippo.io/age"
)

const workFactor = 14 // scrypt's work factor; a low one is enough, because the key is long and random

// encrypt compresses and encrypts the output of write.
func encrypt(out io.Writer, key string, write func(io.Writer) error) error {
	recipient, err := age.NewScryptRecipient(key)
	if err != nil {
		return err
	}
	recipient.SetWorkFactor(workFactor)
	encrypted, err := age.Encrypt(out, recipient)
	if err != nil {
		return err
	}
	compressed := gzip.NewWriter(encrypted)
	return errors.Join(write(compressed), compressed.Close(), encrypted.Close())
}

// decrypt reverses [encrypt]. The end is authenticated only when it is read.
func decrypt(in io.Reader, key string) (io.Reader, error) {
	identity, err := age.NewScryptIdentity(key)
	if err != nil {
		return nil, err
	}
	identity.SetMaxWorkFactor(workFactor)
	decrypted, err := age.Decrypt(in, identity)
	if err != nil {
		return nil, err
	}
	return gzip.NewReader(decrypted)
}
