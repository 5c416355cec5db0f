-- Times are milliseconds since 1970, booleans are 0 or 1, and JSON is text.

-- 'change' is raised first in every writing transaction, which puts all writers in one order.
CREATE TABLE counters (name TEXT PRIMARY KEY, value BIGINT NOT NULL);
INSERT INTO counters VALUES ('change', 0), ('event', 0);

-- bedrock.yaml files and rendered objects, each text once.
CREATE TABLE documents (hash TEXT PRIMARY KEY, body TEXT NOT NULL);

CREATE TABLE services (
  name TEXT PRIMARY KEY,
  stages TEXT NOT NULL, -- the clusters of each stage in the newest version
  revision BIGINT NOT NULL -- the 'change' counter at the last write
);

CREATE TABLE versions (
  service TEXT NOT NULL,
  name TEXT NOT NULL,
  bedrock TEXT NOT NULL REFERENCES documents (hash),
  images TEXT NOT NULL,
  git TEXT NOT NULL,
  title TEXT,
  created BIGINT NOT NULL,
  created_by TEXT NOT NULL,
  position BIGINT NOT NULL UNIQUE, -- the 'change' counter at creation
  PRIMARY KEY (service, name)
);

CREATE TABLE releases (
  id TEXT PRIMARY KEY,
  service TEXT NOT NULL,
  stage TEXT NOT NULL,
  version TEXT NOT NULL,
  phases TEXT NOT NULL,
  phase BIGINT NOT NULL,
  asked TEXT NOT NULL,
  note TEXT,
  launched BIGINT NOT NULL,
  launched_by TEXT NOT NULL,
  through TEXT NOT NULL,
  details TEXT NOT NULL,
  state TEXT NOT NULL, -- derived from the targets, for filters
  active BIGINT NOT NULL, -- unfinished, or a cluster still has to be written to
  event_count BIGINT NOT NULL,
  position BIGINT NOT NULL UNIQUE,
  revision BIGINT NOT NULL,
  UNIQUE (id, service, stage),
  FOREIGN KEY (service, version) REFERENCES versions (service, name)
);
CREATE INDEX releases_by_revision ON releases (revision);
CREATE INDEX releases_by_version ON releases (service, version);

CREATE TABLE targets (
  release_id TEXT NOT NULL,
  cluster TEXT NOT NULL,
  service TEXT NOT NULL,
  stage TEXT NOT NULL,
  position BIGINT NOT NULL,
  from_version TEXT,
  objects TEXT NOT NULL REFERENCES documents (hash),
  earlier_objects TEXT REFERENCES documents (hash),
  setup TEXT NOT NULL,
  latest BIGINT NOT NULL CHECK (latest IN (0, 1)),
  rolling_back BIGINT NOT NULL CHECK (rolling_back IN (0, 1)),
  paused BIGINT NOT NULL CHECK (paused IN (0, 1)),
  wanted BIGINT NOT NULL, -- raised by each verb
  written BIGINT NOT NULL CHECK (written <= wanted), -- catches up when the cluster has the write
  observed TEXT NOT NULL,
  outcome TEXT CHECK (outcome IN ('succeeded', 'rolledBack', 'superseded', 'cancelled')),
  finished BIGINT,
  CHECK ((outcome IS NULL) = (finished IS NULL)),
  PRIMARY KEY (release_id, cluster),
  FOREIGN KEY (release_id, service, stage) REFERENCES releases (id, service, stage)
);
CREATE UNIQUE INDEX one_unfinished_release ON targets (service, stage, cluster) WHERE outcome IS NULL;
CREATE UNIQUE INDEX one_latest_release ON targets (service, stage, cluster) WHERE latest = 1;

CREATE TABLE attempts (
  id TEXT PRIMARY KEY,
  release_id TEXT NOT NULL,
  cluster TEXT NOT NULL,
  position BIGINT NOT NULL,
  percent BIGINT NOT NULL,
  rolling_back BIGINT NOT NULL CHECK (rolling_back IN (0, 1)),
  identity TEXT NOT NULL,
  asked BIGINT NOT NULL,
  seen BIGINT,
  ended BIGINT,
  result TEXT CHECK (result IN ('reached', 'failed', 'replaced')),
  callback TEXT,
  UNIQUE (release_id, cluster, position),
  FOREIGN KEY (release_id, cluster) REFERENCES targets (release_id, cluster)
);
CREATE UNIQUE INDEX one_open_attempt ON attempts (release_id, cluster) WHERE result IS NULL;

-- Each event names the one before, so there are no gaps and only the oldest can be deleted.
CREATE TABLE events (
  number BIGINT PRIMARY KEY,
  previous BIGINT UNIQUE REFERENCES events (number) ON DELETE SET NULL,
  time BIGINT NOT NULL,
  type TEXT NOT NULL,
  release_id TEXT REFERENCES releases (id),
  service TEXT,
  stage TEXT,
  data TEXT NOT NULL,
  CHECK (previous = number - 1)
);
CREATE UNIQUE INDEX one_oldest_event ON events ((previous IS NULL)) WHERE previous IS NULL;
CREATE INDEX events_by_release ON events (release_id, number);
CREATE INDEX events_by_service ON events (service, number);

-- The clusters whose last event is cluster.silent.
CREATE TABLE silent_clusters (name TEXT PRIMARY KEY);

CREATE TABLE idempotency (
  caller TEXT NOT NULL,
  path TEXT NOT NULL,
  idempotency_key TEXT NOT NULL,
  request_hash TEXT NOT NULL,
  status BIGINT NOT NULL,
  answer TEXT NOT NULL,
  expires BIGINT NOT NULL,
  PRIMARY KEY (caller, path, idempotency_key)
);
