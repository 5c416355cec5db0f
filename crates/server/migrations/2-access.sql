INSERT INTO counters VALUES ('audit', 0);

CREATE TABLE audit (
  number BIGINT PRIMARY KEY,
  time BIGINT NOT NULL,
  keep_until BIGINT NOT NULL,
  actor TEXT NOT NULL,
  through TEXT NOT NULL,
  verb TEXT NOT NULL,
  service TEXT,
  stage TEXT,
  cluster TEXT,
  release_id TEXT,
  before TEXT,
  after TEXT,
  note TEXT,
  message TEXT,
  outcome TEXT NOT NULL CHECK (outcome IN ('done', 'refused', 'failed')),
  request_id TEXT NOT NULL,
  address TEXT
);
CREATE INDEX audit_by_expiry ON audit (keep_until);

CREATE TABLE sessions (
  hash TEXT PRIMARY KEY,
  subject TEXT NOT NULL,
  claims TEXT NOT NULL,
  expires BIGINT NOT NULL
);

CREATE TABLE tokens (
  id TEXT PRIMARY KEY,
  hash TEXT NOT NULL UNIQUE,
  name TEXT NOT NULL,
  owner TEXT NOT NULL,
  roles TEXT NOT NULL,
  expires BIGINT NOT NULL,
  last_used BIGINT
);

-- Which replica writes to the clusters.
CREATE TABLE leases (name TEXT PRIMARY KEY, holder TEXT NOT NULL, expires BIGINT NOT NULL);
