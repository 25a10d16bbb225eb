-- What Orleans' ADO.NET providers keep (membership, reminders, small grain state), in a schema of its own. The providers read their statements from
-- orleansquery; the keys, the parameters' names and the columns' names are theirs, the statements are ours. Each write is one statement, so it is whole or not at all.
CREATE SCHEMA orleans;

CREATE TABLE orleans.orleansquery (
    querykey text PRIMARY KEY,
    querytext text NOT NULL
);

CREATE TABLE orleans.orleansmembershipversiontable (
    deploymentid text PRIMARY KEY,
    timestamp timestamptz(3) NOT NULL DEFAULT now(),
    version integer NOT NULL DEFAULT 0
);

CREATE TABLE orleans.orleansmembershiptable (
    deploymentid text NOT NULL REFERENCES orleans.orleansmembershipversiontable,
    address text NOT NULL,
    port integer NOT NULL,
    generation integer NOT NULL,
    siloname text NOT NULL,
    hostname text NOT NULL,
    status integer NOT NULL,
    proxyport integer,
    suspecttimes text,
    starttime timestamptz(3) NOT NULL,
    iamalivetime timestamptz(3) NOT NULL,
    PRIMARY KEY (deploymentid, address, port, generation)
);

CREATE TABLE orleans.orleansreminderstable (
    serviceid text NOT NULL,
    grainid text NOT NULL,
    remindername text NOT NULL,
    starttime timestamptz(3) NOT NULL,
    period bigint NOT NULL,
    grainhash integer NOT NULL,
    version integer NOT NULL,
    PRIMARY KEY (serviceid, grainid, remindername)
);
-- A silo reads the reminders of its range of the ring.
CREATE INDEX orleansreminders_by_hash ON orleans.orleansreminderstable (serviceid, grainhash);

CREATE TABLE orleans.orleansstorage (
    serviceid text NOT NULL,
    graintypestring text NOT NULL,
    grainidn0 bigint NOT NULL,
    grainidn1 bigint NOT NULL,
    -- Null for keys that are numbers; empty here, so that it can be part of the key.
    grainidextension text NOT NULL,
    payloadbinary bytea,
    modifiedon timestamptz NOT NULL DEFAULT now(),
    version integer NOT NULL,
    PRIMARY KEY (serviceid, graintypestring, grainidn0, grainidn1, grainidextension)
);

INSERT INTO orleans.orleansquery (querykey, querytext) VALUES
('GatewaysQueryKey', $$
    SELECT address, proxyport, generation FROM orleans.orleansmembershiptable
    WHERE deploymentid = @DeploymentId AND status = @Status AND proxyport > 0
$$),
('MembershipReadRowKey', $$
    SELECT v.deploymentid, m.address, m.port, m.generation, m.siloname, m.hostname, m.status, m.proxyport, m.suspecttimes, m.starttime, m.iamalivetime, v.version
    FROM orleans.orleansmembershipversiontable v
    LEFT JOIN orleans.orleansmembershiptable m
        ON m.deploymentid = v.deploymentid AND m.address = @Address AND m.port = @Port AND m.generation = @Generation
    WHERE v.deploymentid = @DeploymentId
$$),
('MembershipReadAllKey', $$
    SELECT v.deploymentid, m.address, m.port, m.generation, m.siloname, m.hostname, m.status, m.proxyport, m.suspecttimes, m.starttime, m.iamalivetime, v.version
    FROM orleans.orleansmembershipversiontable v
    LEFT JOIN orleans.orleansmembershiptable m ON m.deploymentid = v.deploymentid
    WHERE v.deploymentid = @DeploymentId
$$),
('InsertMembershipVersionKey', $$
    WITH made AS (
        INSERT INTO orleans.orleansmembershipversiontable (deploymentid) VALUES (@DeploymentId) ON CONFLICT DO NOTHING RETURNING 1
    )
    SELECT count(*)::integer FROM made
$$),
('UpdateIAmAlivetimeKey', $$
    UPDATE orleans.orleansmembershiptable SET iamalivetime = @IAmAliveTime
    WHERE deploymentid = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation
$$),
('InsertMembershipKey', $$
    WITH raised AS (
        UPDATE orleans.orleansmembershipversiontable v SET timestamp = now(), version = v.version + 1
        WHERE v.deploymentid = @DeploymentId AND v.version = @Version AND NOT EXISTS (
            SELECT 1 FROM orleans.orleansmembershiptable m
            WHERE m.deploymentid = @DeploymentId AND m.address = @Address AND m.port = @Port AND m.generation = @Generation)
        RETURNING 1
    ), made AS (
        INSERT INTO orleans.orleansmembershiptable
            (deploymentid, address, port, generation, siloname, hostname, status, proxyport, starttime, iamalivetime)
        SELECT @DeploymentId, @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, @StartTime, @IAmAliveTime
        WHERE EXISTS (SELECT 1 FROM raised)
        RETURNING 1
    )
    SELECT count(*)::integer FROM made
$$),
('UpdateMembershipKey', $$
    WITH raised AS (
        UPDATE orleans.orleansmembershipversiontable v SET timestamp = now(), version = v.version + 1
        WHERE v.deploymentid = @DeploymentId AND v.version = @Version AND EXISTS (
            SELECT 1 FROM orleans.orleansmembershiptable m
            WHERE m.deploymentid = @DeploymentId AND m.address = @Address AND m.port = @Port AND m.generation = @Generation)
        RETURNING 1
    ), changed AS (
        UPDATE orleans.orleansmembershiptable SET status = @Status, suspecttimes = @SuspectTimes, iamalivetime = @IAmAliveTime
        WHERE deploymentid = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation AND EXISTS (SELECT 1 FROM raised)
        RETURNING 1
    )
    SELECT count(*)::integer FROM changed
$$),
('DeleteMembershipTableEntriesKey', $$
    DELETE FROM orleans.orleansmembershiptable WHERE deploymentid = @DeploymentId;
    DELETE FROM orleans.orleansmembershipversiontable WHERE deploymentid = @DeploymentId
$$),
('CleanupDefunctSiloEntriesKey', $$
    DELETE FROM orleans.orleansmembershiptable WHERE deploymentid = @DeploymentId AND iamalivetime < @IAmAliveTime AND status <> 3
$$),
('ReadReminderRowsKey', $$
    SELECT grainid, remindername, starttime, period, version FROM orleans.orleansreminderstable
    WHERE serviceid = @ServiceId AND grainid = @GrainId
$$),
('ReadReminderRowKey', $$
    SELECT grainid, remindername, starttime, period, version FROM orleans.orleansreminderstable
    WHERE serviceid = @ServiceId AND grainid = @GrainId AND remindername = @ReminderName
$$),
('ReadRangeRows1Key', $$
    SELECT grainid, remindername, starttime, period, version FROM orleans.orleansreminderstable
    WHERE serviceid = @ServiceId AND grainhash > @BeginHash AND grainhash <= @EndHash
$$),
('ReadRangeRows2Key', $$
    SELECT grainid, remindername, starttime, period, version FROM orleans.orleansreminderstable
    WHERE serviceid = @ServiceId AND (grainhash > @BeginHash OR grainhash <= @EndHash)
$$),
('UpsertReminderRowKey', $$
    INSERT INTO orleans.orleansreminderstable (serviceid, grainid, remindername, starttime, period, grainhash, version)
    VALUES (@ServiceId, @GrainId, @ReminderName, @StartTime, @Period, @GrainHash, 0)
    ON CONFLICT (serviceid, grainid, remindername) DO UPDATE SET
        starttime = excluded.starttime, period = excluded.period, grainhash = excluded.grainhash, version = orleansreminderstable.version + 1
    RETURNING version
$$),
('DeleteReminderRowKey', $$
    WITH gone AS (
        DELETE FROM orleans.orleansreminderstable
        WHERE serviceid = @ServiceId AND grainid = @GrainId AND remindername = @ReminderName AND version = @Version
        RETURNING 1
    )
    SELECT count(*)::integer FROM gone
$$),
('DeleteReminderRowsKey', $$
    DELETE FROM orleans.orleansreminderstable WHERE serviceid = @ServiceId
$$),
('ReadFromStorageKey', $$
    SELECT payloadbinary, now() AT TIME ZONE 'utc', version FROM orleans.orleansstorage
    WHERE serviceid = @ServiceId AND graintypestring = @GrainTypeString AND grainidn0 = @GrainIdN0 AND grainidn1 = @GrainIdN1
        AND grainidextension = coalesce(@GrainIdExtensionString, '') AND @GrainIdHash IS NOT NULL AND @GrainTypeHash IS NOT NULL
$$),
-- Without a version: the first write, which must find nothing. The answer is the version now in force; the provider takes any other than the next for a conflict.
('WriteToStorageKey', $$
    WITH changed AS (
        UPDATE orleans.orleansstorage SET payloadbinary = @PayloadBinary, modifiedon = now(), version = version + 1
        WHERE serviceid = @ServiceId AND graintypestring = @GrainTypeString AND grainidn0 = @GrainIdN0 AND grainidn1 = @GrainIdN1
            AND grainidextension = coalesce(@GrainIdExtensionString, '') AND version = @GrainStateVersion
        RETURNING version
    ), made AS (
        INSERT INTO orleans.orleansstorage (serviceid, graintypestring, grainidn0, grainidn1, grainidextension, payloadbinary, version)
        SELECT @ServiceId, @GrainTypeString, @GrainIdN0, @GrainIdN1, coalesce(@GrainIdExtensionString, ''), @PayloadBinary, 1
        WHERE @GrainStateVersion IS NULL AND @GrainIdHash IS NOT NULL AND @GrainTypeHash IS NOT NULL
        ON CONFLICT DO NOTHING
        RETURNING version
    )
    SELECT coalesce((SELECT version FROM changed), (SELECT version FROM made), @GrainStateVersion) AS newgrainstateversion
$$),
('ClearStorageKey', $$
    UPDATE orleans.orleansstorage SET payloadbinary = NULL, modifiedon = now(), version = version + 1
    WHERE serviceid = @ServiceId AND graintypestring = @GrainTypeString AND grainidn0 = @GrainIdN0 AND grainidn1 = @GrainIdN1
        AND grainidextension = coalesce(@GrainIdExtensionString, '') AND version = @GrainStateVersion
        AND @GrainIdHash IS NOT NULL AND @GrainTypeHash IS NOT NULL
    RETURNING version AS newgrainstateversion
$$),
('DeleteStorageKey', $$
    DELETE FROM orleans.orleansstorage
    WHERE serviceid = @ServiceId AND graintypestring = @GrainTypeString AND grainidn0 = @GrainIdN0 AND grainidn1 = @GrainIdN1
        AND grainidextension = coalesce(@GrainIdExtensionString, '') AND version = @GrainStateVersion
        AND @GrainIdHash IS NOT NULL AND @GrainTypeHash IS NOT NULL
    RETURNING version + 1 AS newgrainstateversion
$$);

GRANT USAGE ON SCHEMA orleans TO cavra_writer;
GRANT SELECT ON orleans.orleansquery TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON orleans.orleansmembershipversiontable, orleans.orleansmembershiptable, orleans.orleansreminderstable, orleans.orleansstorage
    TO cavra_writer;
