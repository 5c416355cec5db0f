-- The rollout of an entry that has no release. Roles see it by its namespace.
ALTER TABLE audit ADD COLUMN namespace TEXT;
ALTER TABLE audit ADD COLUMN rollout TEXT;
