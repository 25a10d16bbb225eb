using System.Diagnostics.Metrics;
using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Accounts;
using Cavra.Actors.Silo.Approvals;
using Cavra.Actors.Silo.Assurance;
using Cavra.Actors.Silo.ChangeRecords;
using Cavra.Actors.Silo.Credentials;
using Cavra.Actors.Silo.Demo;
using Cavra.Actors.Silo.Evidence;
using Cavra.Actors.Silo.Hooks;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Hosts;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.OnCall;
using Cavra.Actors.Silo.Policies;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Silo.Runbooks;
using Cavra.Actors.Silo.Schedules;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Sources;
using Cavra.Actors.Silo.Subjects;
using Cavra.Actors.Storage;
using Cavra.Actors.Storage.Accounts;
using Cavra.Actors.Storage.BreakGlass;
using Cavra.Actors.Storage.Copying;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>
/// Adds a silo to a .NET host: settings, database, grains and recovery. The start order is database, directories, grains, recovery; the
/// stop order is the reverse.
/// </summary>
public static class CavraSiloExtensions
{
    /// <summary>Registers the silo and its services.</summary>
    /// <param name="services">The service collection. It must contain a <see cref="TimeProvider"/>.</param>
    /// <param name="configuration">The settings, as listed in <see cref="SiloSettingTable"/>.</param>
    /// <param name="dataDirectory">The installation's data directory.</param>
    /// <param name="storage">The storage from <see cref="OpenStorage"/>.</param>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    /// <exception cref="PolicyDataException">The policy data is invalid.</exception>
    public static IServiceCollection AddCavraSilo(
        this IServiceCollection services,
        IConfiguration configuration,
        string dataDirectory,
        SiloStorage storage
    )
    {
        var settings = SiloSettings.FromConfiguration(configuration);
        services.AddSingleton(settings);
        services.AddSingleton(settings.Sessions);
        services.AddSingleton(settings.Workers).AddSingleton(ReadArtifactLimitSettings(configuration));
        services.AddSingleton(settings.FeatureFlags);
        services.AddSingleton(new SiloIdentity(dataDirectory));
        services.TryAddSingleton(s => new WallClock(s.GetRequiredService<TimeProvider>()));
        services.AddHttpClientDefaults();
        services.AddPolicyEvaluation(settings);
        services.AddSingleton(storage);
        services.AddHostedService(s => s.GetRequiredService<SiloStorage>());
        services.AddSingleton(s => s.GetRequiredService<SiloStorage>().Secrets.Values);
        services.AddSingleton<ShellStateProtector>().AddSingleton<SecretInputProtector>();
        services.AddSingleton<ServerListeningSignal>().AddSingleton<PlannerNotifier>();
        services.AddHostedSingleton<IRegistryDirectory<AcceptedPolicy>, AcceptedPolicyDirectory>();
        services.AddHostedSingleton<IServerRoster, ServerRoster>();
        if (settings.IsTrial) services.AddSingleton<TrialMode>();
        // A server with the worker role only calls grains. It needs no directories and no evidence signing key.
        if (settings.Cluster.Role == ClusterRole.Worker) return services.AddGrains(settings);
        services.AddBuiltInUsers().AddOnCall(settings);
        services.AddChangeRecords(settings);
        services.AddSingleton<IPlanThreads, PlanThreadScheduler>();
        services.AddHostedSingleton<ISubjectDirectory, SubjectDirectory>();
        services.AddHostedSingleton<IPersonNames, PersonNameDirectory>();
        services.AddRegistryDirectory(s => s.Credentials);
        services.AddSingleton<IHostScanService, HostScanService>();
        services.AddHostInventory().AddTeamAccess().AddNotificationChannels();
        services.AddSingleton(s => s.GetRequiredService<SiloStorage>().Secrets.Evidence);
        services.AddEvidenceSigner(configuration);
        services.AddHostedSingleton<ICheckpointWriter, EvidenceCheckpointService>();
        services.AddGrains(settings);
        services.AddNotifications(settings.Notifications).AddAssurance(settings);
        services.AddServiceAccounts(settings).AddSchedules(settings).AddHooks(settings).AddRetention(settings).AddRunbookSources(settings);
        services.AddSingleton<FolderIndexLoader>();
        services.AddStandingApprovals(settings).AddSingleton<StoredScriptReader>().AddTransient<SessionStarter>();
        // A cluster client leaves recovery, host imports and notifications to the silos.
        if (settings.Cluster.Role == ClusterRole.Client) return services;
        services.AddHostedService<StartupRecoveryService>().AddHostedService<OldFileEncryptionService>();
        return services.AddHostImports(settings).AddNotificationSender(settings.Notifications);
    }

    /// <summary>
    /// Starts opening the database in the background, so that the host can be built in parallel. Services wait for the database when they
    /// need it.
    /// </summary>
    /// <param name="configuration">The settings, as listed in <see cref="SiloSettingTable"/>.</param>
    /// <param name="dataDirectory">The installation's data directory.</param>
    /// <param name="serverName">The name of this server.</param>
    /// <param name="meter">The meter for journal append metrics.</param>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static SiloStorage OpenStorage(
        IConfiguration configuration,
        string dataDirectory,
        string serverName,
        TimeProvider time,
        ILoggerFactory loggers,
        Meter? meter = null,
        RedactionRules? redaction = null
    )
    {
        var storage = new SiloStorage(
            SiloSettings.FromConfiguration(configuration), new SiloIdentity(dataDirectory, serverName), time, loggers, meter)
        {
            Redaction = redaction,
        };
        storage.StartOpening();
        return storage;
    }

    private static ArtifactLimitSettings ReadArtifactLimitSettings(IConfiguration configuration)
    {
        var (perFile, perSession, perTenant) = (SiloSettingTable.MaxArtifactSize, SiloSettingTable.MaxSessionArtifactsSize,
            SiloSettingTable.MaxTenantArtifactsSize);
        return new(new(perFile.GetValue(configuration), perSession.GetValue(configuration), perTenant.GetValue(configuration)),
            (perFile.VariableName, perSession.VariableName, perTenant.VariableName));
    }

    private static IServiceCollection AddGrains(this IServiceCollection services, SiloSettings settings)
    {
        services.AddStores();
        services.TryAddSingleton(_ => new Meter("Cavra.Actors"));
        services.AddGrainTelemetry();
        services.AddSingleton<LocalWorkerChannelRegistry>();
        services.AddSingleton(s => new RetiredKeyChecker(s.GetRequiredService<IWorkerKeyStore>, s.GetRequiredService<TimeProvider>()));
        return services.AddGrainRuntime(settings);
    }

    private static void AddProposalStores(this IServiceCollection services)
    {
        services.AddStore(s => s.RunbookProposals);
        services.AddStore(s => s.PolicyProposals);
        services.AddStore(s => s.InitialPresets);
        services.AddStore(s => s.WorkerKeys);
    }

    private static void AddStores(this IServiceCollection services)
    {
        services.AddSingleton<ISessionJournal>(s => new CheckpointedJournal(
            s.GetRequiredService<SiloStorage>().Storage.Journal, s.GetRequiredService<EvidenceCheckpointService>()));
        services.AddStore(s => s.Evidence);
        services.AddStore(s => s.Targets);
        services.AddStore<ITargetActionReader>(s => s.Targets);
        services.AddStore(s => s.Recovery);
        services.AddStore(s => s.Approvals);
        services.AddStore(s => s.Grants);
        services.AddStore(s => s.Slack);
        services.AddStore(s => s.Workers);
        services.AddStore(s => s.Runbooks);
        services.AddProposalStores();
        services.AddIdentityStores();
        services.AddStore(s => s.Comments);
        services.AddStore(s => s.Investigations);
        services.AddStore(s => s.FeatureFlags);
        services.AddStore(s => s.Sessions);
        services.AddStore(s => s.SessionOverviews);
        services.AddStore(s => s.ApprovalReader);
        services.AddStore(s => s.Audit);
        services.AddStore(s => s.AuditSearch);
        services.AddStore(s => s.Changes);
        services.AddSingleton<ISampleSessionRemover, OwnerSampleSessionRemover>();
        services.AddStore(s => s.Idempotency);
        services.AddStore(s => s.SessionIds);
        services.AddStore(s => s.Credentials);
        services.AddInventoryStores();
        services.AddStore(s => s.SqlResults);
        services.AddStore(s => s.Sources);
        services.AddFileStores();
        services.AddStore(s => s.Accounts);
        services.AddStore(s => s.Schedules);
        services.AddStore(s => s.Hooks);
        services.AddStore(s => s.Retention);
        services.AddStore(s => s.BreakGlass);
        services.AddStore(s => s.BreakGlassReader);
        services.AddNotificationStores();
        services.AddStore(s => s.CredentialLeases);
        services.AddStore(s => s.Counts);
        services.AddStore(s => s.PastSessions);
        services.AddStore(s => s.RunbookStatistics);
        services.AddStore(s => s.CapacityHistory);
        services.AddStore(s => s.HostHistory);
        services.AddStore(s => s.AccountRequests);
        services.AddStore(s => s.Assurance);
        services.AddStore(s => s.AssuranceReader);
    }

    private static void AddIdentityStores(this IServiceCollection services)
    {
        services.AddStore(s => s.SinglePerson);
        services.AddSingleton<SinglePersonMode>();
        services.AddSingleton<DeciderDirectory>().AddSingleton<TeamOfTwoRule>().AddSingleton<QuorumProblemRules>().AddSingleton<VoteWithdrawer>();
        services.AddStore(s => s.Confirmations);
        services.AddStore(s => s.AdminTenant);
        services.AddStore(s => s.NamedAdmins);
        services.AddStore(s => s.EntraSubjects);
        services.AddStore<IEmergencyLoginStore>(s => new EmergencyLoginStore(s));
        services.AddStore<IAgentTokenStore>(s => new AgentTokenStore(s));
        services.AddStore<IProviderKeyStore>(s => new ProviderKeyStore(s));
        services.AddStore<IConsoleKeyStore>(s => s.ConsoleKeys);
    }

    private static void AddFileStores(this IServiceCollection services)
    {
        services.AddSingleton<IChunkCipher, ChunkCipher>().AddSingleton<StepFileReader>();
        services.AddSingleton(s => ActivatorUtilities.CreateInstance<StoredFiles>(s, s.GetRequiredService<SiloStorage>().Storage));
        services.AddSingleton(s => s.GetRequiredService<StoredFiles>().Inputs);
        services.AddSingleton(s => s.GetRequiredService<StoredFiles>().Artifacts);
        services.AddStore(s => s.SavedObjects);
        services.AddStore(s => s.CopyChunks);
        services.AddStore(s => s.Disk);
    }

    private static void AddInventoryStores(this IServiceCollection services)
    {
        services.AddStore(s => s.Hosts);
        services.AddStore(s => s.KubeClusters);
        services.AddStore(s => s.Databases);
        services.AddStore(s => s.Clouds);
        services.AddStore(s => s.AccessScopes);
        services.AddStore(s => s.TargetProposals);
    }

    private static void AddNotificationStores(this IServiceCollection services)
    {
        services.AddStore(s => s.Notifications);
        services.AddStore(s => s.NotificationLog);
        services.AddStore(s => s.NotificationChannels);
    }

    // The storage owns and disposes its stores; the container must not dispose them.
    private static void AddStore<TStore>(this IServiceCollection services, Func<PostgresStorage, TStore> getStore)
        where TStore : class =>
        services.AddTransient(s => getStore(s.GetRequiredService<SiloStorage>().Storage));
}
