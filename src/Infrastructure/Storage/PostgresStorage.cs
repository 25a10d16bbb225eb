using Cavra.Actors.Accounts;
using Cavra.Actors.Assurance;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Changes;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Hooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Accounts;
using Cavra.Actors.Storage.Approvals;
using Cavra.Actors.Storage.Assurance;
using Cavra.Actors.Storage.BreakGlass;
using Cavra.Actors.Storage.Changes;
using Cavra.Actors.Storage.Comments;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Credentials;
using Cavra.Actors.Storage.Evidence;
using Cavra.Actors.Storage.Hooks;
using Cavra.Actors.Storage.Hosts;
using Cavra.Actors.Storage.Inputs;
using Cavra.Actors.Storage.Investigations;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Storage.Notifications;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Policy;
using Cavra.Actors.Storage.Proposals;
using Cavra.Actors.Storage.Registries;
using Cavra.Actors.Storage.Retention;
using Cavra.Actors.Storage.Runbooks;
using Cavra.Actors.Storage.Schedules;
using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Storage.Sources;
using Cavra.Actors.Storage.Statistics;
using Cavra.Actors.Storage.Targets;
using Cavra.Actors.Storage.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage;

/// <summary>
/// The open, migrated database of a Cavra instance. Exposes the event journal and all other stores and readers. Create one per process.
/// </summary>
public sealed class PostgresStorage : IAsyncDisposable
{
    private readonly StorageConnections _connections;
    private readonly GroupCommit _groupCommit;
    private readonly SemaphoreSlim _sessionIdGate = new(1, 1);
    private readonly SessionIds _sessionIds;
    private readonly Housekeeping _housekeeping;
    private HostLock? _hostLock;
    private IndexMaker? _indexes;
    private SharedRowSplitter? _splitter;

    private PostgresStorage(StorageConnections connections, Func<SessionHistory, SessionView?> replay, TimeProvider time, ILoggerFactory loggers)
    {
        _connections = connections;
        _groupCommit = new(connections, time, loggers.CreateLogger("Cavra.Actors.Storage.Journal"));
        Database = new(connections);
        var plans = new PlanCache(Database);
        var histories = new SessionHistories(Database, plans);
        _sessionIds = new SessionIds(Database, _sessionIdGate, time);
        Journal = new SessionJournal(_groupCommit, histories);
        Sessions = new SessionReader(Database, histories, plans, replay);
        Recovery = new RecoveryReader(Database);
        Chains = new(Database);
        Evidence = new EvidenceReader(Database);
        Targets = new TargetStore(Database);
        ChainHeads = new ChainHeads(Database);
        Approvals = new ApprovalStore(Database);
        ApprovalReader = new ApprovalReader(Database);
        Workers = new WorkerStore(Database);
        Runbooks = new RunbookStore(Database);
        RunbookProposals = new ProposalStore<RunbookProposal>(Database, "runbook_proposals", RunbookProposal.MaxOpen);
        PolicyProposals = new PolicyProposalStore(Database);
        Comments = new RunCommentStore(Database);
        Investigations = new InvestigationStore(Database);
        FeatureFlags = new FeatureFlagStore(Database);
        Audit = new AuditLog(Database);
        AuditSearch = new AuditSearch(Database);
        Changes = new ChangeReader(Database);
        Idempotency = new IdempotencyStore(Database, connections.Options.IdempotencyLifetime, time);
        Subjects = new(Database);
        FormatLevels = new(Database);
        ConsoleKeys = new(connections);
        Credentials = new CredentialStore(Database);
        SealedRows = new SealedRows(Database);
        Hosts = new RegistryStore<InventoryHost>(Database, "host_inventories", "hosts", "host");
        Sources = new SourceStore(Database);
        Accounts = new AccountStore(Database);
        Schedules = new(Database);
        Hooks = new HookStore(Database);
        InputFiles = new InputFileStore(Database, time);
        KeptFiles = new KeptFileStore(Database, time);
        Retention = new RetentionStore(Database);
        var breakGlass = new BreakGlassStore(Database);
        BreakGlass = breakGlass;
        BreakGlassReader = breakGlass;
        Notifications = new NotificationStore(Database);
        NotificationLog = new NotificationLog(Database, connections.Options.IdempotencyLifetime, time);
        CredentialLeases = new CredentialLedger(Database);
        Counts = new InstallationCounts(Database);
        FormerReminders = new FormerReminders(Database);
        PastRuns = new PastRuns(Database, plans);
        RunbookStatistics = new RunbookStatisticsReader(Database);
        CapacityHistory = new CapacityHistoryStore(Database);
        HostHistory = new HostHistoryStore(Database);
        AccountRequests = new AccountRequests(Database, AuditSearch);
        Assurance = new AssuranceStore(Database, time);
        AssuranceReader = new AssuranceReader(Database);
        _housekeeping = new(Database, connections.Options, time);
    }

    /// <summary>The session event journal. A session change is committed once it is appended here.</summary>
    public ISessionJournal Journal { get; }

    /// <summary>Reads sessions on behalf of one tenant.</summary>
    public ISessionReader Sessions { get; }

    /// <summary>Allocates session IDs.</summary>
    public ISessionIds SessionIds => _sessionIds;

    /// <summary>Finds the sessions and approvals to reactivate after startup.</summary>
    public IRecoveryReader Recovery { get; }

    /// <summary>Verifies the hash chains of session events.</summary>
    public ChainChecker Chains { get; }

    /// <summary>Stores target locks and the actions recorded against each target.</summary>
    public ITargetStore Targets { get; }

    /// <summary>Reads the data from which evidence is built.</summary>
    public IEvidenceReader Evidence { get; }

    /// <summary>Reads hash chain heads for checkpoints.</summary>
    public IChainHeads ChainHeads { get; }

    /// <summary>Stores approval tasks for the approval grains.</summary>
    public IApprovalStore Approvals { get; }

    public IApprovalReader ApprovalReader { get; }

    public IWorkerStore Workers { get; }

    public IRunbookStore Runbooks { get; }

    public IProposalStore<RunbookProposal> RunbookProposals { get; }

    public IProposalStore<PolicyProposal> PolicyProposals { get; }

    /// <summary>Reads each tenant's accepted policy.</summary>
    public IRegistryReader<AcceptedPolicy> Policies => (PolicyProposalStore)PolicyProposals;

    /// <summary>Stores users' comments on runs.</summary>
    public IRunComments Comments { get; }

    /// <summary>Stores investigations, in which users run commands without a runbook.</summary>
    public IInvestigations Investigations { get; }

    public IFeatureFlagStore FeatureFlags { get; }

    public IAuditLog Audit { get; }

    public IAuditSearch AuditSearch { get; }

    /// <summary>Reads a tenant's recent changes.</summary>
    public IChangeReader Changes { get; }

    public IIdempotencyStore Idempotency { get; }

    /// <summary>Stores the subjects whose tokens have been seen.</summary>
    public SubjectStore Subjects { get; }

    /// <summary>Tracks the format level that each server and worker supports.</summary>
    public FormatLevelStore FormatLevels { get; }

    public ConsoleKeyStore ConsoleKeys { get; }

    /// <summary>Stores credential metadata, but not secret values.</summary>
    public ICredentialStore Credentials { get; }

    /// <summary>Stores the encrypted secrets that all servers share.</summary>
    public ISealedRows SealedRows { get; }

    public IRegistryStore<InventoryHost> Hosts { get; }

    /// <summary>Stores the repositories from which runbooks are synced.</summary>
    public ISourceStore Sources { get; }

    /// <summary>Stores service accounts and their token hashes.</summary>
    public IAccountStore Accounts { get; }

    public ScheduleStore Schedules { get; }

    /// <summary>Stores webhooks and their deliveries.</summary>
    public IHookStore Hooks { get; }

    /// <summary>Stores the files that are passed to runs as inputs.</summary>
    public IInputFileStore InputFiles { get; }

    /// <summary>Stores the artifacts that steps produce.</summary>
    public IKeptFileStore KeptFiles { get; }

    /// <summary>Manages archives, retention holds and deletion of old sessions.</summary>
    public IRetentionStore Retention { get; }

    /// <summary>Stores break-glass requests for the break-glass grain.</summary>
    public IBreakGlassStore BreakGlass { get; }

    public IBreakGlassReader BreakGlassReader { get; }

    /// <summary>The notification outbox, as used by the sender.</summary>
    public INotificationStore Notifications { get; }

    /// <summary>Lists and resends notifications for users.</summary>
    public INotificationLog NotificationLog { get; }

    /// <summary>Records which worker leased which credential, and when.</summary>
    public ICredentialLedger CredentialLeases { get; }

    /// <summary>Reads instance-wide counts for metrics.</summary>
    public IInstallationCounts Counts { get; }

    /// <summary>Reads past runs for policy trials.</summary>
    public IPastRuns PastRuns { get; }

    /// <summary>Reads outcome and duration statistics per runbook.</summary>
    public IRunbookStatistics RunbookStatistics { get; }

    /// <summary>Stores samples of worker utilization.</summary>
    public ICapacityHistory CapacityHistory { get; }

    /// <summary>Reads the step results for each target host.</summary>
    public IHostHistory HostHistory { get; }

    /// <summary>Reads the requests made by service accounts and AI agents.</summary>
    public IAccountRequests AccountRequests { get; }

    /// <summary>Reads reminders that have not yet been migrated to Orleans.</summary>
    public FormerReminders FormerReminders { get; }

    /// <summary>Stores the state of the release assurance grains.</summary>
    public IAssuranceStore Assurance { get; }

    public IAssuranceReader AssuranceReader { get; }

    /// <summary>The connection string for the writer role, which Orleans uses for its own tables.</summary>
    public string WriterConnectionString => _connections.WriterConnectionString;

    internal DatabaseReads Database { get; }

    /// <summary>
    /// Returns a user-facing reason why the database is reachable but cannot write, or null if it can write. Used by <c>/readyz</c>.
    /// </summary>
    public Task<string?> FindWriteProblemAsync(CancellationToken cancellationToken) => Database.FindWriteProblemAsync(cancellationToken);

    /// <summary>
    /// Opens and migrates an external database (<c>CAVRA_DATABASE</c>). The login owns the schema and switches to less privileged roles for
    /// normal operation.
    /// </summary>
    /// <param name="replay">Rebuilds a session view from its history with the session state machine. Used for <c>at=</c> queries.</param>
    /// <exception cref="StorageStartException">The database is missing, unreachable, too old, or newer than this version of Cavra.</exception>
    public static async Task<PostgresStorage> OpenAsync(
        string connectionString, StorageOptions options, Func<SessionHistory, SessionView?> replay, TimeProvider time, ILoggerFactory loggers,
        CancellationToken cancellationToken = default)
    {
        await PoolerCheck.RequireOwnConnectionAsync(connectionString, cancellationToken);
        // Take the lock before migrating, so that a newer server cannot change the schema while another server is running.
        var hostLock = options.Cluster is { } cluster
            ? await HostLock.TakeAsync(connectionString, cluster, loggers.CreateLogger("Cavra.Actors.Storage.Connections"), time, cancellationToken)
            : null;
        try
        {
            var storage = await OpenAsync(connectionString, _ => (connectionString, true), options, replay, time, loggers, cancellationToken);
            storage._hostLock = hostLock;
            return storage;
        }
        catch
        {
            if (hostLock is not null) await hostLock.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens and migrates the database of a private PostgreSQL cluster.</summary>
    /// <param name="replay">Rebuilds a session view from its history with the session state machine. Used for <c>at=</c> queries.</param>
    /// <exception cref="StorageStartException">The database is newer than this version of Cavra, or a migration failed.</exception>
    public static Task<PostgresStorage> OpenAsync(
        PrivateCluster cluster,
        StorageOptions options,
        Func<SessionHistory, SessionView?> replay,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellationToken = default
    ) => OpenAsync(cluster.OwnerConnectionString, role => (cluster.ConnectionString(role), false), options, replay, time, loggers, cancellationToken);

    /// <summary>Waits for queued appends to complete, then closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_indexes is not null) await _indexes.DisposeAsync();
        if (_splitter is not null) await _splitter.DisposeAsync();
        await _housekeeping.DisposeAsync();
        await _groupCommit.DisposeAsync();
        await _sessionIds.Stop();
        _sessionIdGate.Dispose();
        await _connections.DisposeAsync();
        Database.Dispose();
        if (_hostLock is not null) await _hostLock.DisposeAsync();
    }

    private static async Task<PostgresStorage> OpenAsync(
        string owner, Func<string, (string, bool)> forRole, StorageOptions options, Func<SessionHistory, SessionView?> replay, TimeProvider time,
        ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var log = loggers.CreateLogger("Cavra.Actors.Storage.Schema");
        var layout = await Migrations.ApplyAsync(owner, Migrations.Embedded, log, cancellationToken);
        var splitter = await SharedRowSplitter.StartAsync(owner, layout, log, time, cancellationToken);
        return new(new StorageConnections(forRole, options, layout), replay, time, loggers)
        {
            _splitter = splitter,
            _indexes = IndexMaker.Start(owner, layout, log, time),
        };
    }
}
