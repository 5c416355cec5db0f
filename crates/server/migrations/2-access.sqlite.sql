CREATE TRIGGER audit_update BEFORE UPDATE ON audit
BEGIN SELECT RAISE(ABORT, 'audit is append-only'); END;

CREATE TRIGGER audit_delete BEFORE DELETE ON audit WHEN OLD.keep_until > strftime('%s', 'now') * 1000
BEGIN SELECT RAISE(ABORT, 'audit is append-only'); END;
