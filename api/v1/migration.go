package v1

// A MigrationCopy records that assize migrate has copied something.
type MigrationCopy struct {
	Key    string `json:"key" doc:"SHA-256 in hexadecimal, of the source and what was copied"`
	Object string `json:"object" doc:"id of the copy, up to 100 characters; an empty one deletes the record"`
}

// ListMigrationCopies lists an organisation's records by key.
type ListMigrationCopies struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListMigrationCopies) Route() string {
	return "GET /v1/organisations/{organisation}/migration-copies"
}

// SaveMigrationCopies adds, replaces and deletes records.
type SaveMigrationCopies struct {
	Organisation string          `path:"organisation" json:"-" doc:"name of the organisation"`
	Copies       []MigrationCopy `json:"copies"`
}

// Route returns the method and path.
func (SaveMigrationCopies) Route() string {
	return "PATCH /v1/organisations/{organisation}/migration-copies"
}
