package httpapi

// A reply is what a client got.
type reply struct {
	status int
	body   []byte
}
