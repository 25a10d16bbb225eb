-- presented_key is the certificate's own key, if certificate_key is that of the worker's volume. A removal retires both.
ALTER TABLE agent_workers ADD COLUMN presented_key text, ADD COLUMN drain_kept boolean NOT NULL DEFAULT false;
