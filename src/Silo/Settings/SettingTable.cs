using System.Net;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Silo.Settings;

/// <summary>Every setting of the silo, in the order of the docs.</summary>
public static class SettingTable
{
    // A default stands where the option is used, or here where nothing is used without being configured.
    private static readonly SessionOptions Sessions = new();
    private static readonly WorkerTiming Workers = new();
    private const string Ages = "an age such as 90d or 2y, or one for each environment: dev=14d,prod=1y";
    private const string Port = "a port, or 0 for a free one";

#pragma warning disable CS1591 // Each setting's meaning stands in it.
    public static readonly Setting Database = new("DATABASE", "", "a PostgreSQL connection string",
        "The database. Default: a private PostgreSQL in the data directory.");
    public static readonly Setting<TimeSpan> SlaProd = Setting.Duration("APPROVALS:SLA:PROD", DurationText.Format(Sessions.ApprovalSlaProd),
        "1s", "30d", "How long an approval in prod may wait before a successor replaces it.");
    public static readonly Setting<TimeSpan> SlaStaging = Setting.Duration("APPROVALS:SLA:STAGING", DurationText.Format(Sessions.ApprovalSlaStaging),
        "1s", "30d", "The same in staging.");
    public static readonly Setting<TimeSpan> SlaDev = Setting.Duration("APPROVALS:SLA:DEV", DurationText.Format(Sessions.ApprovalSlaDev), "1s", "30d",
        "The same in dev.");
    public static readonly Setting<TimeSpan> RemindBefore = Setting.Duration("APPROVALS:REMIND_BEFORE",
        DurationText.Format(Sessions.ApprovalReminder), "0s", "30d",
        "How long before that approvers are reminded, at most half of the time; 0s for never.");
    public static readonly Setting<IReadOnlyList<TimeSpan>> RemindAfter = Setting.Durations("QUESTIONS:REMIND_AFTER",
        string.Join(',', Sessions.QuestionReminders.Select(DurationText.Format)), "0s", "30d",
        "How long after a manual step's question people are told of it again, while nobody answers; 0s for never.");
    public static readonly Setting<TimeSpan> AckTimeout = Setting.Duration("ASSIGNMENT:ACK_TIMEOUT", DurationText.Format(Sessions.AckTimeout),
        "10ms", "5m", "How soon a chosen worker must acknowledge.");
    public static readonly Setting<IReadOnlyList<TimeSpan>> Backoff = Setting.Durations("ASSIGNMENT:BACKOFF",
        string.Join(',', Sessions.AssignmentBackoff.Select(DurationText.Format)), "10ms", "1d",
        "Waits after the first, second, ... failed assignment.");
    public static readonly Setting<int> Attempts = Setting.Number("ASSIGNMENT:ATTEMPTS", Sessions.AssignmentAttempts, 1, 100,
        "Failed assignments after which the run fails.");
    public static readonly Setting<TimeSpan> QueueTimeout = Setting.Duration("ASSIGNMENT:QUEUE_TIMEOUT", DurationText.Format(Sessions.QueueTimeout),
        "1s", "30d", "How long a run waits for a worker.");
    public static readonly Setting<TimeSpan> Heartbeat = Setting.Duration("WORKERS:HEARTBEAT", DurationText.Format(Workers.Heartbeat), "10ms", "1h",
        "Interval of workers' heartbeats.");
    public static readonly Setting<TimeSpan> OfflineAfter = Setting.Duration("WORKERS:OFFLINE_AFTER", DurationText.Format(Workers.OfflineAfter),
        "10ms", "1d", "Silence after which a worker is offline.");
    public static readonly Setting<TimeSpan> Ping = Setting.Duration("WORKERS:PING", DurationText.Format(Workers.Ping), "10ms", "1h",
        "Interval of pings on a worker's channel; after three missed ones it is lost.");
    public static readonly Setting<TimeSpan> FailoverGrace = Setting.Duration("WORKERS:FAILOVER_GRACE", DurationText.Format(Workers.FailoverGrace),
        "10ms", "1h", "How long a worker may take to reconnect before its runs lose it.");
    public static readonly Setting<TimeSpan> Checkpoint = Setting.Duration("EVIDENCE:CHECKPOINT", "5s", "100ms", "1h",
        "How often changed runs are anchored (docs/guides/evidence.md).");
    public static readonly Setting EvidenceKey = new("EVIDENCE:KEY", "", "a path",
        "PEM of the EC P-256 key that signs evidence, the same on all hosts. Default: one that is sealed in the database.");
    public static readonly Setting KeyFile = new("SECRETS:KEY_FILE", "", "a path",
        "The key under which credentials and keys are sealed in the database, the same on all hosts "
            + "(docs/guides/credentials.md). Default: made in the data directory.");
    public static readonly Setting LostKey = new("SECRETS:LOST_KEY", "", "the id of a key",
        "Gives up what was sealed under a key that is lost for good.");
    public static readonly Setting PolicyData = new("POLICY:DATA", "", "a path",
        "File of the policy rules, reread when it changes. Default: the built-in ones.");
    public static readonly Setting OpaUrl = new("OPA:URL", "", "an http or https address without a path",
        "An Open Policy Agent that also judges every step (docs/reference/policy.md).");
    public static readonly Setting<TimeSpan> OpaTimeout = Setting.Duration("OPA:TIMEOUT", "2s", "50ms", "30s",
        "Time for its answers on all steps of a plan.");
    public static readonly Setting OpaToken = new("OPA:TOKEN", "", "text", "Its bearer token.");
    public static readonly Setting<bool> GrainTraces = Setting.Flag("TRACES:GRAIN_CALLS", "Adds a span for each call between grains to traces.");
    public static readonly Setting PublicUrl = new("PUBLIC_URL", "", "an http or https address",
        "The address that people use, for links. Default: the API's own.");
    public static readonly Setting AllowPrivate = new("CONNECTORS:ALLOW_PRIVATE", "", "host:port, separated by commas",
        "Loopback, link-local and private addresses that connectors may reach.");
    public static readonly Setting<TimeSpan> ConnectorTimeout = Setting.Duration("CONNECTORS:TIMEOUT", "10s", "100ms", "2m",
        "Time for one attempt to send a notification.");
    public static readonly Setting<int> ConnectorAttempts = Setting.Number("CONNECTORS:ATTEMPTS", 10, 1, 100, "Attempts to send a notification.");
    public static readonly Setting<TimeSpan> ConnectorBackoff = Setting.Duration("CONNECTORS:BACKOFF", "2s", "10ms", "10m",
        "Wait after the first failed attempt; doubled each time, up to 10 minutes.");
    public static readonly Setting<int> ConnectorConcurrency = Setting.Number("CONNECTORS:CONCURRENCY", 4, 1, 32,
        "Notifications that a connector sends at once.");
    public static readonly Setting<bool> LiveRetries = Setting.Flag("ASSURANCE:LIVE_RETRIES",
        "Whether scheduled audit retries are carried out, or only simulated (docs/guides/assurance.md).");
    public static readonly Setting HostSources = new("HOSTS:SOURCES", "", "a path", "JSON file of scheduled host imports (docs/guides/importing-hosts.md).");
    public static readonly Setting OnCall = new("ON_CALL:SCHEDULES", "", "a path",
        "JSON file of the schedules by which people are on call, reread when it changes (docs/guides/on-call.md).");
    public static readonly Setting RetentionOutput = new("RETENTION:OUTPUT", "", Ages,
        "How long output is kept after a run's end (docs/guides/retention.md). Default: for ever.");
    public static readonly Setting RetentionEvents = new("RETENTION:EVENTS", "", Ages, "The same for events.");
    public static readonly Setting RetentionArchive = new("RETENTION:ARCHIVE", "", "a folder's whole path, or s3://bucket/prefix",
        "Where evidence is archived before anything is removed.");
    public static readonly Setting<TimeSpan> RetentionInterval = Setting.Duration("RETENTION:INTERVAL", "1h", "1s", "7d",
        "How often old runs are removed.");
    public static readonly Setting RetentionS3Url = new("RETENTION:S3:URL", "", "an http or https address", "The S3-compatible store.");
    public static readonly Setting RetentionS3Region = new("RETENTION:S3:REGION", "us-east-1", "text", "Its region.");
    public static readonly Setting RetentionS3KeyId = new("RETENTION:S3:KEY_ID", "", "text", "Id of its access key.");
    public static readonly Setting RetentionS3SecretFile = new("RETENTION:S3:SECRET_FILE", "", "a path", "File with that key's secret.");
    public static readonly Setting<long> KeptFile = Setting.Size("KEPT_FILES:FILE", "1GiB",
        "Largest file that a step may keep (docs/guides/artifacts.md).");
    public static readonly Setting<long> KeptFilesOfRun = Setting.Size("KEPT_FILES:RUN", "4GiB", "The kept files of one run together.");
    public static readonly Setting<long> KeptFilesOfAll = Setting.Size("KEPT_FILES:ALL", "50GiB",
        "The kept files of all runs of a tenant together. They lie in the database.");
    public static readonly Setting<TimeSpan> KeptFileLifetime = Setting.Duration("KEPT_FILES:AGE", "", "1h", "366d",
        "How long kept files are stored. Default: until the output of their run is removed.");
    public static readonly Setting<Membership> ClusterMembership = Setting.OneOf("CLUSTER:MEMBERSHIP", Membership.None,
        "Where silos find each other; none for a single host. When not set, roles other than both take redis if CAVRA_CLUSTER__REDIS is set, else postgres.");
    public static readonly Setting ClusterRedis = new("CLUSTER:REDIS", "", "a Redis connection string such as redis:6379,ssl=true",
        "For membership redis. Put a password into the file of --config, mode 0600.");
    public static readonly Setting<ClusterRole> ClusterRole = Setting.OneOf("CLUSTER:ROLE", Settings.ClusterRole.Both,
        "What this process does (docs/guides/cluster.md). cavra-silo defaults to silo and also accepts database.");
    public static readonly Setting ClusterId = new("CLUSTER:ID", "cavra", "1 to 100 letters, digits, - and _", "Name of the cluster.");
    public static readonly Setting<IPAddress> ClusterAddress = Setting.Address("CLUSTER:ADDRESS", "an IP address of this machine",
        "The silo's address for other silos and clients.");
    public static readonly Setting<int> SiloPort = Setting.Number("CLUSTER:SILO_PORT", 0, 0, 65535, "Port for other silos.", Port);
    public static readonly Setting<int> GatewayPort = Setting.Number("CLUSTER:GATEWAY_PORT", 0, 0, 65535, "Port for clients.", Port);
    public static readonly Setting<TimeSpan> DeadAfter = Setting.Duration("CLUSTER:DEAD_AFTER", "10s", "3s", "5m",
        "Silence after which other silos take over; the same on all silos.");
    public static readonly Setting ClusterCertificate = new("CLUSTER:TLS:CERT", "", "a path",
        "PEM of the certificate for other hosts (server and client use). Required beyond loopback.");
    public static readonly Setting ClusterKey = new("CLUSTER:TLS:KEY", "", "a path", "PEM of its private key.");
    public static readonly Setting ClusterAuthority = new("CLUSTER:TLS:CA", "", "a path",
        "PEM of the CA of these certificates. Never give one to a worker agent: its holder may call every grain.");
    public static readonly Setting<bool> PlainCluster = Setting.Flag("CLUSTER:PLAIN",
        "Allows plain TCP between hosts, for networks that are encrypted themselves.");
    public static readonly Setting<bool> AcceptWorkers = Setting.Flag("CLUSTER:ACCEPT_WORKERS",
        "Silos accept worker certificates on the gateway port. Only for trusted workers: one that is compromised could approve steps.");
    public static readonly Setting<bool> Dashboard = Setting.Flag("CLUSTER:DASHBOARD",
        "The Orleans dashboard at /orleans/ (docs/reference/observability.md); the same on all hosts.");
#pragma warning restore CS1591

    /// <summary>All of them.</summary>
    public static IReadOnlyList<Setting> All { get; } = Setting.In(typeof(SettingTable));
}
