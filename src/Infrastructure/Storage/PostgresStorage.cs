using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.Assurance;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Changes;
using Cavra.Actors.Clouds;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Databases;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Notifications;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Storage.Accounts;
using Cavra.Actors.Storage.Approvals;
using Cavra.Actors.Storage.Assurance;
using Cavra.Actors.Storage.BreakGlass;
using Cavra.Actors.Storage.Changes;
using Cavra.Actors.Storage.Comments;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Copying;
using Cavra.Actors.Storage.Credentials;
using Cavra.Actors.Storage.Evidence;
using Cavra.Actors.Storage.Hooks;
using Cavra.Actors.Storage.Hosts;
using Cavra.Actors.Storage.Investigations;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Notifications;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Policy;
using Cavra.Actors.Storage.Proposals;
using Cavra.Actors.Storage.Registries;
using Cavra.Actors.Storage.Retention;
using Cavra.Actors.Storage.ReversibleChanges;
using Cavra.Actors.Storage.Runbooks;
using Cavra.Actors.Storage.Schedules;
using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Storage.Search;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Storage.SinglePerson;
using Cavra.Actors.Storage.Sources;
using Cavra.Actors.Storage.Statistics;
using Cavra.Actors.Storage.Targets;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Storage.Workers;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage;

/// <summary>
/// The open, migrated database of a Cavra instance. Exposes the event journal and all other stores and readers. Create one per process.
/// </summary>
public sealed partial class PostgresStorage : IAsyncDisposable
{
    private readonly StorageConnections _connections;
    private readonly GroupCommitWriter _groupCommit;
    private readonly SemaphoreSlim _sessionIdLock = new(1, 1);
    private readonly SessionIdAllocator _sessionIds;
    private readonly ExpiredDataCleaner _cleaner;
    private readonly AbandonedFileCleaner _abandonedFiles;
    private readonly PlanIndexer _planIndexer;
    private DatabaseServerLock? _serverLock;
    private BackgroundIndexBuilder? _indexBuilder;
    private PackedEventRowSplitter? _splitter;

    private PostgresStorage(
        StorageConnections connections, Func<SessionHistory, SessionView?> replay, TimeProvider time, ILoggerFactory loggerFactory)
    {
        _connections = connections;
        _groupCommit = new(connections, time, loggerFactory.CreateLogger("Cavra.Actors.Storage.Journal"));
        Database = new(connections);
        var plans = new StoredPlanCache(Database);
        var histories = new SessionHistoryLoader(Database, plans, connections.Options.DecryptHistory, connections.Failover?.Witness);
        _sessionIds = new SessionIdAllocator(Database, _sessionIdLock, time);
        Journal = new SessionJournal(_groupCommit, histories, plans, connections.Failover?.Witness);
        SessionOverviews = new SessionOverviewStore(Database, histories);
        _planIndexer = new(Database, connections.Options.MaskSecrets, time, loggerFactory.CreateLogger<PlanIndexer>());
        Sessions = new SessionReader(Database, histories, plans, replay, new(Database, _planIndexer));
        Recovery = new RecoveryReader(Database);
        ChainVerifier = new(Database);
        Evidence = new EvidenceReader(Database, histories, replay, Sessions);
        Targets = new TargetStore(Database);
        ChainHeads = new ChainHeadReader(Database);
        Approvals = new ApprovalStore(Database);
        ApprovalReader = new ApprovalReader(Database);
        Workers = new WorkerStore(Database);
        Runbooks = new RunbookStore(Database);
        RunbookProposals = new ProposalStore<RunbookProposal>(Database, "runbook_proposals");
        PolicyProposals = new PostgresPolicyProposalStore(Database);
        FeatureFlags = new FeatureFlagStore(Database);
        Audit = new AuditLog(Database);
        Idempotency = new IdempotencyStore(Database, connections.Options.IdempotencyLifetime, time);
        Subjects = new(Database);
        ConsoleKeys = new(connections);
        Credentials = new CredentialStore(Database);
        SealedRows = new SealedValueRowStore(Database);
        CreateInventoryStores();
        Sources = new SourceStore(Database);
        Accounts = new AccountStore(Database);
        Schedules = new(Database);
        Hooks = new HookStore(Database);
        CopyChunks = new CopyChunkStore(Database, time);
        _abandonedFiles = new(Database, time);
        Disk = new DatabaseDisk(Database, connections.Options.DatabaseDirectory, _abandonedFiles.Watch, time);
        SavedObjects = new SavedObjectStore(Database, SavedObjectStore.ObjectsTable);
        SqlResults = new SavedObjectStore(Database, SavedObjectStore.ResultsTable);
        Notifications = new NotificationOutboxStore(Database);
        NotificationLog = new NotificationHistoryStore(Database, connections.Options.IdempotencyLifetime, time);
        CredentialLeases = new CredentialLedger(Database);
        LegacyReminders = new LegacyReminderStore(Database);
        Assurance = new AssuranceStore(Database, time);
        AssuranceReader = new PostgresAssuranceReader(Database);
        _cleaner = new(Database, connections.Options, time);
        CreateReportingReaders(plans);
    }

    /// <summary>The session event journal. A session change is committed once it is appended here.</summary>
    public ISessionJournal Journal { get; }

    public ISessionOverviewStore SessionOverviews { get; }

    /// <summary>Reads sessions on behalf of one tenant.</summary>
    public ISessionReader Sessions { get; }

    /// <summary>Allocates session IDs.</summary>
    public ISessionIdGenerator SessionIds => _sessionIds;

    /// <summary>Finds the sessions and approvals to reactivate after startup.</summary>
    public IRecoveryReader Recovery { get; }

    /// <summary>Verifies the hash chains of session events.</summary>
    public StoredEventChainVerifier ChainVerifier { get; }

    /// <summary>Stores target locks and the actions recorded against each target.</summary>
    public ITargetStore Targets { get; }

    /// <summary>Reads the data from which evidence is built.</summary>
    public IEvidenceReader Evidence { get; }

    /// <summary>Reads hash chain heads for checkpoints.</summary>
    public IChainHeadReader ChainHeads { get; }

    /// <summary>Stores approval tasks for the approval grains.</summary>
    public IApprovalStore Approvals { get; }

    public IApprovalReader ApprovalReader { get; }

    public IGrantStore Grants => field ??= new GrantStore(Database);

    public ISlackStore Slack => field ??= new SlackStore(Database);

    public ISinglePersonStore SinglePerson => field ??= new SinglePersonStore(Database);

    public IConfirmationStore Confirmations => field ??= new ConfirmationStore(Database);

    public IWorkerStore Workers { get; }

    public IRunbookStore Runbooks { get; }

    public IProposalStore<RunbookProposal> RunbookProposals { get; }

    public IProposalStore<PolicyProposal> PolicyProposals { get; }

    public IProposalStore<TargetProposal> TargetProposals { get; private set; }

    public IAccessStore AccessScopes { get; private set; }

    /// <summary>Reads each tenant's accepted policy.</summary>
    public IRegistryReader<AcceptedPolicy> Policies => (PostgresPolicyProposalStore)PolicyProposals;

    public IInitialPresetStore InitialPresets => (PostgresPolicyProposalStore)PolicyProposals;

    /// <summary>Stores users' comments on runs.</summary>
    public ISessionCommentStore Comments => field ??= new SessionCommentStore(Database);

    /// <summary>Stores investigations, in which users run commands without a runbook.</summary>
    public IInvestigationStore Investigations => field ??= new InvestigationStore(Database);

    public IFeatureFlagStore FeatureFlags { get; }

    public IAuditLog Audit { get; }

    public RestoreLog Restores => new(Database);

    public IAuditSearch AuditSearch { get; private set; }

    /// <summary>Reads a tenant's recent changes.</summary>
    public IChangeReader Changes { get; private set; }

    public IIdempotencyStore Idempotency { get; }

    /// <summary>Stores the subjects whose tokens have been seen.</summary>
    public SubjectStore Subjects { get; }

    public IAdminTenantStore AdminTenant => new AdminTenantStore(Database);

    public NamedAdminStore NamedAdmins => new(Database);

    public EntraSubjectStore EntraSubjects => new(this);

    public ClusterMemberReader ClusterMembers => new(Database);

    public KnownServerStore Servers => new(Database);

    public ClockWatch Clock => _cleaner.Clock;

    public IWorkerKeyStore WorkerKeys => new WorkerKeyStore(Database);

    public ConsoleKeyStore ConsoleKeys { get; }

    /// <summary>Stores credential metadata, but not secret values.</summary>
    public ICredentialStore Credentials { get; }

    /// <summary>Stores the encrypted secrets that all servers share.</summary>
    public ISealedRowStore SealedRows { get; }

    public IRegistryStore<InventoryHost> Hosts { get; private set; }

    public IRegistryStore<KubernetesCluster> KubeClusters { get; private set; }

    public IRegistryStore<InventoryDatabase> Databases { get; private set; }

    public IRegistryStore<InventoryCloud> Clouds { get; private set; }

    public ISqlResultStore SqlResults { get; }

    /// <summary>Stores the repositories from which runbooks are synced.</summary>
    public ISourceStore Sources { get; }

    /// <summary>Stores service accounts and their token hashes.</summary>
    public IAccountStore Accounts { get; }

    public ScheduleStore Schedules { get; }

    /// <summary>Stores webhooks and their deliveries.</summary>
    public IHookStore Hooks { get; }

    public ICopyChunkStore CopyChunks { get; }

    public IDatabaseDisk Disk { get; }

    public ISavedObjectStore SavedObjects { get; }

    /// <summary>Manages archives, retention holds and deletion of old sessions.</summary>
    public IRetentionStore Retention => field ??= new RetentionStore(Database);

    /// <summary>Stores break-glass requests for the break-glass grain.</summary>
    public IBreakGlassStore BreakGlass => field ??= new BreakGlassStore(Database);

    public IBreakGlassReader BreakGlassReader => (BreakGlassStore)BreakGlass;

    /// <summary>The notification outbox, as used by the sender.</summary>
    public INotificationStore Notifications { get; }

    public IRegistryStore<NotificationChannel> NotificationChannels => new NotificationChannelStore(Database);

    public NotificationRoutingTable NotificationRoutes => Database.NotificationRoutes;

    /// <summary>Lists and resends notifications for users.</summary>
    public INotificationLog NotificationLog { get; }

    /// <summary>Records which worker leased which credential, and when.</summary>
    public ICredentialLedger CredentialLeases { get; }

    /// <summary>Reads instance-wide counts for metrics.</summary>
    public IInstallationCountReader Counts { get; private set; }

    /// <summary>Reads past runs for policy trials.</summary>
    public IPastSessionReader PastSessions { get; private set; }

    /// <summary>Reads outcome and duration statistics per runbook.</summary>
    public IRunbookStatisticsReader RunbookStatistics { get; private set; }

    /// <summary>Stores samples of worker utilization.</summary>
    public ICapacityHistoryStore CapacityHistory { get; private set; }

    /// <summary>Reads the step results for each target host.</summary>
    public IHostHistoryReader HostHistory { get; private set; }

    /// <summary>Reads the requests made by service accounts and AI agents.</summary>
    public IAccountRequestReader AccountRequests { get; private set; }

    /// <summary>Reads reminders that have not yet been migrated to Orleans.</summary>
    public LegacyReminderStore LegacyReminders { get; }

    /// <summary>Stores the state of the release assurance grains.</summary>
    public IAssuranceStore Assurance { get; }

    public IAssuranceReader AssuranceReader { get; }

    /// <summary>The connection string for the writer role, which Orleans uses for its own tables.</summary>
    public string WriterConnectionString => _connections.WriterConnectionString;

    /// <summary>Returns the connections for Orleans' own tables. The caller must not dispose them.</summary>
    public DbDataSource GetOrleansDataSource() => _connections.OrleansDataSource;

    internal DatabaseExecutor Database { get; }

    /// <summary>Creates a separate connection pool for the writer role, which the caller must dispose.</summary>
    public DbDataSource CreateWriterDataSource(int poolSize) => _connections.CreateWriterDataSource(poolSize);

    /// <summary>
    /// Returns a user-facing reason why the database is reachable but cannot write, or null if it can write. Used by <c>/readyz</c>.
    /// </summary>
    public Task<string?> FindWriteProblemAsync(CancellationToken cancellationToken) => Database.FindWriteProblemAsync(cancellationToken);

    [MemberNotNull(nameof(AuditSearch), nameof(Changes), nameof(Counts), nameof(PastSessions), nameof(AccessScopes))]
    [MemberNotNull(nameof(RunbookStatistics), nameof(CapacityHistory), nameof(HostHistory), nameof(AccountRequests))]
    private void CreateReportingReaders(StoredPlanCache plans)
    {
        AuditSearch = new AuditLogSearcher(Database, new(Database, _planIndexer));
        Changes = new RecentChangeReader(Database);
        Counts = new InstallationCountReader(Database);
        PastSessions = new PastSessionReader(Database, plans);
        RunbookStatistics = new RunbookStatisticsReader(Database);
        CapacityHistory = new CapacityHistoryStore(Database);
        HostHistory = new HostHistoryStore(Database);
        AccessScopes = new AccessStore(Database, plans);
        AccountRequests = new AccountRequestReader(Database, AuditSearch);
    }

    [MemberNotNull(nameof(Hosts), nameof(KubeClusters), nameof(Databases), nameof(Clouds), nameof(TargetProposals))]
    private void CreateInventoryStores()
    {
        Hosts = new TargetRegistryStore<InventoryHost>(Database, "host_inventories", "hosts", "host");
        KubeClusters = new TargetRegistryStore<KubernetesCluster>(Database, "kube_inventories", "kube_clusters", "definition");
        Databases = new TargetRegistryStore<InventoryDatabase>(Database, "database_inventories", "inventory_databases", "definition");
        Clouds = new TargetRegistryStore<InventoryCloud>(Database, "cloud_inventories", "inventory_clouds", "definition");
        TargetProposals = new ProposalStore<TargetProposal>(Database, "target_proposals");
    }
}
