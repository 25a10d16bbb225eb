-- The identity that first signed in under each name in CAVRA_ADMINS. An address or user name that is later reassigned grants nothing.
CREATE TABLE named_admins (
    issuer text NOT NULL,
    name text NOT NULL,
    subject text NOT NULL,
    bound_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (issuer, name)
);

GRANT SELECT, INSERT ON named_admins TO cavra_writer;
