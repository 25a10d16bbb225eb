-- The newest run that predates run_search and is not queued for it yet. The table is empty if there was none.
CREATE TABLE run_search_backfill (next_session_id bigint PRIMARY KEY);
GRANT SELECT, UPDATE ON run_search_backfill TO cavra_writer;

INSERT INTO run_search_backfill SELECT session_id FROM execution_sessions ORDER BY session_id DESC LIMIT 1;
