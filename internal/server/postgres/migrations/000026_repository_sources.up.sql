-- The URLs that a repository's submodules and LFS files may come from (docs/checkout.md).
ALTER TABLE repositories ADD COLUMN sources text[] NOT NULL DEFAULT '{}';
