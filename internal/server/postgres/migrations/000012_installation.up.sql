-- Set once the first start has marked the artifact store and written the admin token.
ALTER TABLE installation ADD COLUMN initialised boolean NOT NULL DEFAULT false;

UPDATE installation SET initialised = EXISTS (SELECT FROM tokens) OR EXISTS (SELECT FROM audit_entries WHERE action = 'token:create');
