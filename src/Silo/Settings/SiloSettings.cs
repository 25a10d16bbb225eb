using Cavra.Actors.Application.Operations;
using Cavra.Actors.Assurance;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>The silo's settings, read and validated once at startup.</summary>
public sealed record SiloSettings
{
    /// <summary>The connection string of an external database, or null to start a private PostgreSQL server.</summary>
    public string? Database { get; init; }

    /// <summary>The timeouts and retry limits for sessions.</summary>
    public required SessionOptions Sessions { get; init; }

    /// <summary>The heartbeat intervals and timeouts that determine whether a worker is online.</summary>
    public required WorkerTiming Workers { get; init; }

    /// <summary>The initial values of the feature flags.</summary>
    public required FeatureFlagDefaults FeatureFlags { get; init; }

    /// <summary>The path of the policy file, or null to use the built-in policy.</summary>
    public string? PolicyData { get; init; }

    /// <summary>The Open Policy Agent server that evaluates steps in addition to the built-in rules, or null if none is configured.</summary>
    public Policies.OpaSettings? Opa { get; init; }

    /// <summary>How often the heads of the evidence hash chains are anchored.</summary>
    public TimeSpan Checkpoint { get; init; }

    /// <summary>The path of the evidence signing key, or null to use the key in the database.</summary>
    public string? EvidenceKey { get; init; }

    /// <summary>The path of the installation key, or null to use the key in the data directory.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The ID of a permanently lost encryption key, or null if no key is lost.</summary>
    public string? LostKey { get; init; }

    public NotificationSettings Notifications { get; init; } = new();

    /// <summary>The sources from which hosts are imported on a schedule.</summary>
    public ImmutableArray<Hosts.HostSource> HostSources { get; init; } = [];

    /// <summary>The path of the on-call schedule file, or null if there is none.</summary>
    public string? OnCall { get; init; }

    public AssuranceOptions Assurance { get; init; } = new();

    public Retention.RetentionSettings Retention { get; init; } = new();

    /// <summary>How long artifacts are retained, or null to retain them as long as their session's output.</summary>
    public TimeSpan? KeptFileLifetime { get; init; }

    /// <summary>Whether traces include a span for each call between grains.</summary>
    public bool TracesGrainCalls { get; init; }

    public ClusterSettings Cluster { get; init; } = new();

    /// <summary>The active subjects from the <c>Directory:Subjects</c> configuration section.</summary>
    public ImmutableArray<(TenantId Tenant, Subject Subject)> Subjects { get; init; } = [];

    /// <summary>
    /// The configured subjects with <c>active: false</c>. They cannot approve or reject anything, and their schedules are paused.
    /// </summary>
    public ImmutableHashSet<(TenantId Tenant, string Name)> DisabledSubjects { get; init; } = [];

    /// <summary>Reads and validates the silo's settings.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static SiloSettings Read(IConfiguration configuration)
    {
        var settings = new SiloSettings
        {
            Database = SettingTable.Database.Text(configuration),
            Sessions = ReadSessions(configuration),
            Workers = ReadWorkers(configuration),
            FeatureFlags = ReadFlags(configuration),
            Checkpoint = SettingTable.Checkpoint.Value(configuration),
            EvidenceKey = ReadEvidenceKey(configuration),
            LostKey = SettingTable.LostKey.Text(configuration),
            KeyFile = SettingTable.KeyFile.Text(configuration) is { } file ? Path.GetFullPath(file) : null,
            PolicyData = SettingTable.PolicyData.Text(configuration),
            Opa = ReadOpa(configuration),
            Notifications = NotificationSettings.Read(configuration, Environment.GetEnvironmentVariable),
            HostSources = Hosts.HostSource.Read(SettingTable.HostSources, SettingTable.HostSources.Text(configuration)),
            OnCall = SettingTable.OnCall.Text(configuration),
            Assurance = new(SettingTable.LiveRetries.Value(configuration)),
            Retention = Silo.Retention.RetentionSettings.Read(configuration),
            KeptFileLifetime = SettingTable.KeptFileLifetime.Text(configuration) is null ? null : SettingTable.KeptFileLifetime.Value(configuration),
            TracesGrainCalls = SettingTable.GrainTraces.Value(configuration),
            Cluster = ClusterSettings.Read(configuration),
            Subjects = ReadSubjects(configuration, isActive: true),
            DisabledSubjects = [.. ReadSubjects(configuration, isActive: false).Select(s => (s.Tenant, s.Subject.Name))],
        };
        // A standalone silo has no API address that notification links could default to.
        return settings is { Cluster.Role: ClusterRole.Silo, Notifications.PublicUrl: null } && settings.Notifications.Told.Any()
            ? throw new SettingException(
                SettingTable.PublicUrl.Variable,
                "is required: this silo sends notifications, and their links must point to an API host"
            )
            : settings;
    }

    private static string? ReadEvidenceKey(IConfiguration configuration) =>
        SettingTable.EvidenceKey.Text(configuration) is not { } file || File.Exists(file)
            ? SettingTable.EvidenceKey.Text(configuration)
            : throw new SettingException(SettingTable.EvidenceKey.Variable, $"refers to {file}, which does not exist");

    private static Policies.OpaSettings? ReadOpa(IConfiguration configuration)
    {
        if (SettingTable.OpaUrl.Text(configuration) is not { } text) return null;
        // Reject a URL with a path. The decision path is fixed, so that configuration cannot query another OPA endpoint.
        if (
            !Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https")
            || url.PathAndQuery != "/"
            || url.UserInfo.Length > 0
            || url.Fragment.Length > 0
        )
            throw SettingTable.OpaUrl.Wrong(text);
        return new(
            url,
            SettingTable.OpaTimeout.Value(configuration),
            SettingTable.OpaToken.Text(configuration)
        );
    }

    private static SessionOptions ReadSessions(IConfiguration configuration) => new()
    {
        AckTimeout = SettingTable.AckTimeout.Value(configuration),
        AssignmentBackoff = [.. SettingTable.Backoff.Value(configuration)],
        AssignmentAttempts = SettingTable.Attempts.Value(configuration),
        QueueTimeout = SettingTable.QueueTimeout.Value(configuration),
        ApprovalSlaProd = SettingTable.SlaProd.Value(configuration),
        ApprovalSlaStaging = SettingTable.SlaStaging.Value(configuration),
        ApprovalReminder = SettingTable.RemindBefore.Value(configuration),
        ApprovalSlaDev = SettingTable.SlaDev.Value(configuration),
        QuestionReminders = [.. SettingTable.RemindAfter.Value(configuration).Where(wait => wait > TimeSpan.Zero)],
    };

    /// <summary>Reads the heartbeat intervals and timeouts for workers. The API host also uses them for worker sockets.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static WorkerTiming ReadWorkers(IConfiguration configuration)
    {
        var timing = new WorkerTiming
        {
            Heartbeat = SettingTable.Heartbeat.Value(configuration),
            OfflineAfter = SettingTable.OfflineAfter.Value(configuration),
            Ping = SettingTable.Ping.Value(configuration),
            FailoverGrace = SettingTable.FailoverGrace.Value(configuration),
        };
        return timing.OfflineAfter > timing.Heartbeat
            ? timing
            : throw new SettingException(
                SettingTable.OfflineAfter.Variable,
                $"must be longer than {SettingTable.Heartbeat.Variable} ({timing.Heartbeat}); otherwise workers would "
                    + "be marked offline between heartbeats"
            );
    }

    private static FeatureFlagDefaults ReadFlags(IConfiguration configuration)
    {
        var values = new FeatureFlagDefaults().Values;
        foreach (var child in configuration.GetSection("FeatureFlags").GetChildren())
        {
            if (!values.ContainsKey(child.Key))
                throw new SettingException(
                    $"FeatureFlags:{child.Key}", $"is not a known feature flag. Available flags: {string.Join(", ", values.Keys)}");
            values = values.SetItem(
                child.Key,
                bool.TryParse(child.Value, out var on) ? on : throw new SettingException($"FeatureFlags:{child.Key}", "must be true or false")
            );
        }

        return new FeatureFlagDefaults { Values = values };
    }

    private static ImmutableArray<(TenantId Tenant, Subject Subject)> ReadSubjects(IConfiguration configuration, bool isActive) =>
        [
            .. configuration
                .GetSection("Directory:Subjects")
                .GetChildren()
                .Where(child => IsActive(child) == isActive)
                .Select(child =>
                {
                    var (name, tenant) = (child["name"], child["tenant"]);
                    if (string.IsNullOrWhiteSpace(name) || string.IsNullOrWhiteSpace(tenant))
                        throw new SettingException(child.Path, "requires name and tenant");
                    return (
                        new TenantId(tenant),
                        new Subject(name, [.. child.GetSection("roles").GetChildren().Select(r => r.Value).OfType<string>()])
                        {
                            Owner = child["owner"],
                        }
                    );
                }),
        ];

    private static bool IsActive(IConfigurationSection subject) => subject["active"] is not { Length: > 0 } text
        || (bool.TryParse(text, out var active) ? active : throw new SettingException($"{subject.Path}:active", "must be true or false"));
}
