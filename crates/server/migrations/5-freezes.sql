-- Times in which launches and promotions are held. A row is never deleted: a freeze that is over
-- goes on holding its releases until a person resumes them.
CREATE TABLE freezes (
  id TEXT PRIMARY KEY,
  stage TEXT NOT NULL,
  services TEXT NOT NULL, -- [] for all
  reason TEXT NOT NULL,
  starts BIGINT NOT NULL,
  ends BIGINT NOT NULL CHECK (ends > starts),
  created BIGINT NOT NULL,
  created_by TEXT NOT NULL,
  lifted TEXT, -- who, when and why
  position BIGINT NOT NULL UNIQUE, -- the 'change' counter at creation
  revision BIGINT NOT NULL -- the same at the last write
);
CREATE INDEX freezes_by_end ON freezes (ends);

-- The namespace that the service's bedrock.yaml names. NULL is the cluster's own.
ALTER TABLE claims ADD COLUMN namespace TEXT;
