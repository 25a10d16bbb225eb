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
    public required WorkerTimingOptions Workers { get; init; }

    /// <summary>The initial values of the feature flags.</summary>
    public required FeatureFlagDefaults FeatureFlags { get; init; }

    /// <summary>The path of the policy file, or null to use the built-in policy.</summary>
    public string? PolicyFilePath { get; init; }

    /// <summary>The Open Policy Agent server that evaluates steps in addition to the built-in rules, or null if none is configured.</summary>
    public Policies.OpaSettings? Opa { get; init; }

    /// <summary>How often the heads of the evidence hash chains are anchored.</summary>
    public TimeSpan CheckpointInterval { get; init; }

    /// <summary>The path of the evidence signing key, or null to use the key in the database.</summary>
    public string? EvidenceKeyPath { get; init; }

    /// <summary>The path of the installation key, or null to use the key in the data directory.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The ID of a permanently lost encryption key, or null if no key is lost.</summary>
    public string? LostKeyId { get; init; }

    public NotificationSettings Notifications { get; init; } = new();

    /// <summary>The comma-separated servers from which Git sync can download Ansible roles and collections, or null.</summary>
    public string? GalaxyAllowedHosts { get; init; }

    /// <summary>The sources from which hosts are imported on a schedule.</summary>
    public ImmutableArray<Hosts.HostSource> HostSources { get; init; } = [];

    /// <summary>The path of the on-call schedule file, or null if there is none.</summary>
    public string? OnCallFilePath { get; init; }

    public AssuranceOptions Assurance { get; init; } = new();

    public Retention.RetentionSettings Retention { get; init; } = new();

    /// <summary>How long artifacts are retained, or null to retain them as long as their session's output.</summary>
    public TimeSpan? ArtifactLifetime { get; init; }

    /// <summary>Whether traces include a span for each call between grains.</summary>
    public bool TracesGrainCalls { get; init; }

    /// <summary>Whether the server is a copy of another installation, and so must start no automatic work.</summary>
    public bool IsTrial { get; init; }

    /// <inheritdoc cref="SharedSettings"/>
    public ImmutableSortedDictionary<string, string> SharedDigests { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public ClusterSettings Cluster { get; init; } = new();

    /// <summary>The active subjects from the <c>Directory:Subjects</c> configuration section.</summary>
    public ImmutableArray<(TenantId Tenant, Subject Subject)> Subjects { get; init; } = [];

    /// <summary>
    /// The configured subjects with <c>active: false</c>. They cannot approve or reject anything, and their schedules are paused.
    /// </summary>
    public ImmutableHashSet<(TenantId Tenant, string Name)> DisabledSubjects { get; init; } = [];

    /// <summary>Reads and validates the silo's settings.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static SiloSettings FromConfiguration(IConfiguration configuration)
    {
        var settings = new SiloSettings
        {
            Database = SiloSettingTable.Database.GetText(configuration),
            Sessions = ReadSessionOptions(configuration),
            Workers = ReadWorkerTiming(configuration),
            FeatureFlags = ReadFeatureFlags(configuration),
            CheckpointInterval = SiloSettingTable.CheckpointInterval.GetValue(configuration),
            EvidenceKeyPath = ReadEvidenceKey(configuration),
            LostKeyId = SiloSettingTable.LostKeyId.GetText(configuration),
            KeyFile = SiloSettingTable.KeyFile.GetText(configuration) is { } file ? Path.GetFullPath(file) : null,
            PolicyFilePath = SiloSettingTable.PolicyData.GetText(configuration),
            Opa = ReadOpa(configuration),
            Notifications = NotificationSettings.FromConfiguration(configuration, Environment.GetEnvironmentVariable),
            HostSources = Hosts.HostSource.LoadFromFile(SiloSettingTable.HostSources, SiloSettingTable.HostSources.GetText(configuration)),
            GalaxyAllowedHosts = SiloSettingTable.GalaxyAllowedHosts.GetText(configuration),
            OnCallFilePath = SiloSettingTable.OnCallSchedulesFile.GetText(configuration),
            Assurance = new(SiloSettingTable.LiveRetries.GetValue(configuration)),
            Retention = Silo.Retention.RetentionSettings.FromConfiguration(configuration),
            ArtifactLifetime = SiloSettingTable.ArtifactLifetime.GetText(configuration) is null
                ? null
                : SiloSettingTable.ArtifactLifetime.GetValue(configuration),
            IsTrial = SiloSettingTable.Trial.GetValue(configuration),
            SharedDigests = SharedSettings.ComputeDigests(configuration),
            TracesGrainCalls = SiloSettingTable.GrainTraces.GetValue(configuration),
            Cluster = ClusterSettings.FromConfiguration(configuration),
            Subjects = ReadSubjects(configuration, isActive: true),
            DisabledSubjects = [.. ReadSubjects(configuration, isActive: false).Select(s => (s.Tenant, s.Subject.Name))],
        };
        // A standalone silo has no API address that notification links could default to.
        return settings is { Cluster.Role: ClusterRole.Silo, Notifications.PublicUrl: null } && settings.Notifications.SubscribedProviders.Any()
            ? throw new SettingException(
                SiloSettingTable.PublicUrl.VariableName,
                "is required: this silo sends notifications, and their links must point to an API host"
            )
            : settings;
    }

    private static string? ReadEvidenceKey(IConfiguration configuration) =>
        SiloSettingTable.EvidenceKey.GetText(configuration) is not { } file || File.Exists(file)
            ? SiloSettingTable.EvidenceKey.GetText(configuration)
            : throw new SettingException(SiloSettingTable.EvidenceKey.VariableName, $"refers to {file}, which does not exist");

    private static Policies.OpaSettings? ReadOpa(IConfiguration configuration)
    {
        var text = SiloSettingTable.OpaUrl.GetText(configuration);
        if (text is null) return null;
        // Reject a URL with a path. The decision path is fixed, so that configuration cannot query another OPA endpoint.
        if (
            !Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https")
            || url.PathAndQuery != "/"
            || url.UserInfo.Length > 0
            || url.Fragment.Length > 0
        )
            throw SiloSettingTable.OpaUrl.CreateInvalidValueException(text);
        return new(
            url,
            SiloSettingTable.OpaTimeout.GetValue(configuration),
            SiloSettingTable.OpaToken.GetText(configuration)
        );
    }

    private static SessionOptions ReadSessionOptions(IConfiguration configuration) => new()
    {
        AckTimeout = SiloSettingTable.AckTimeout.GetValue(configuration),
        AssignmentBackoff = [.. SiloSettingTable.AssignmentBackoff.GetValue(configuration)],
        AssignmentAttempts = SiloSettingTable.AssignmentAttempts.GetValue(configuration),
        QueueTimeout = SiloSettingTable.QueueTimeout.GetValue(configuration),
        SavedCopyLifetime = SiloSettingTable.SavedCopyLifetime.GetValue(configuration),
        ApprovalSlaProd = SiloSettingTable.ApprovalSlaProd.GetValue(configuration),
        ApprovalSlaStaging = SiloSettingTable.ApprovalSlaStaging.GetValue(configuration),
        ApprovalReminderLeadTime = SiloSettingTable.ApprovalRemindBefore.GetValue(configuration),
        ApprovalSlaDev = SiloSettingTable.ApprovalSlaDev.GetValue(configuration),
        QuestionReminderDelays = [.. SiloSettingTable.QuestionRemindAfter.GetValue(configuration).Where(wait => wait > TimeSpan.Zero)],
    };

    /// <summary>Reads the heartbeat intervals and timeouts for workers. The API host also uses them for worker sockets.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static WorkerTimingOptions ReadWorkerTiming(IConfiguration configuration)
    {
        var timing = new WorkerTimingOptions
        {
            HeartbeatInterval = SiloSettingTable.HeartbeatInterval.GetValue(configuration),
            OfflineTimeout = SiloSettingTable.OfflineAfter.GetValue(configuration),
            PingInterval = SiloSettingTable.PingInterval.GetValue(configuration),
            FailoverGrace = SiloSettingTable.FailoverGrace.GetValue(configuration),
        };
        return timing.OfflineTimeout > timing.HeartbeatInterval
            ? timing
            : throw new SettingException(
                SiloSettingTable.OfflineAfter.VariableName,
                $"must be longer than {SiloSettingTable.HeartbeatInterval.VariableName} ({timing.HeartbeatInterval}); otherwise workers would "
                    + "be marked offline between heartbeats"
            );
    }

    private static FeatureFlagDefaults ReadFeatureFlags(IConfiguration configuration)
    {
        var values = new FeatureFlagDefaults().Values;
        foreach (var child in configuration.GetSection("FeatureFlags").GetChildren())
        {
            if (!values.ContainsKey(child.Key))
                throw new SettingException(
                    $"FeatureFlags:{child.Key}", $"is not a known feature flag. Available flags: {string.Join(", ", values.Keys)}");
            values = values.SetItem(
                child.Key,
                bool.TryParse(child.Value, out var isEnabled)
                    ? isEnabled
                    : throw new SettingException($"FeatureFlags:{child.Key}", "must be true or false")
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
                        throw new SettingException(child.Path, "requires the fields 'name' and 'tenant'");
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
