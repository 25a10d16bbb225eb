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
/// The installation's database, open: migrated, with the event store and everything that reads and writes beside it. One per process.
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

    /// <summary>Sessions' events: the commit point.</summary>
    public ISessionJournal Journal { get; }

    /// <summary>Reads of sessions for one tenant.</summary>
    public ISessionReader Sessions { get; }

    /// <summary>Session numbers.</summary>
    public ISessionIds SessionIds => _sessionIds;

    /// <summary>What must be woken after a start.</summary>
    public IRecoveryReader Recovery { get; }

    /// <summary>The checker of hash chains.</summary>
    public ChainChecker Chains { get; }

    /// <summary>Locks on targets and counted actions.</summary>
    public ITargetStore Targets { get; }

    /// <summary>What evidence is made of.</summary>
    public IEvidenceReader Evidence { get; }

    /// <summary>Heads of chains, for checkpoints.</summary>
    public IChainHeads ChainHeads { get; }

    /// <summary>Approval tasks, for their grains.</summary>
    public IApprovalStore Approvals { get; }

    /// <summary>Approval tasks, for their readers.</summary>
    public IApprovalReader ApprovalReader { get; }

    /// <summary>Registered workers.</summary>
    public IWorkerStore Workers { get; }

    /// <summary>Runbook versions.</summary>
    public IRunbookStore Runbooks { get; }

    /// <summary>Proposed runbooks.</summary>
    public IProposalStore<RunbookProposal> RunbookProposals { get; }

    /// <summary>Proposed changes of policy.</summary>
    public IProposalStore<PolicyProposal> PolicyProposals { get; }

    /// <summary>The policies that tenants accepted.</summary>
    public IRegistryReader<AcceptedPolicy> Policies => (PolicyProposalStore)PolicyProposals;

    /// <summary>What people wrote about runs.</summary>
    public IRunComments Comments { get; }

    /// <summary>What people look into without a runbook.</summary>
    public IInvestigations Investigations { get; }

    /// <summary>Feature flags.</summary>
    public IFeatureFlagStore FeatureFlags { get; }

    /// <summary>The audit log.</summary>
    public IAuditLog Audit { get; }

    /// <summary>The audit log, for its readers.</summary>
    public IAuditSearch AuditSearch { get; }

    /// <summary>What changed lately.</summary>
    public IChangeReader Changes { get; }

    /// <summary>Idempotency keys.</summary>
    public IIdempotencyStore Idempotency { get; }

    /// <summary>Subjects seen.</summary>
    public SubjectStore Subjects { get; }

    /// <summary>What every host and worker knows.</summary>
    public FormatLevelStore FormatLevels { get; }

    /// <summary>Keys of the console's cookies.</summary>
    public ConsoleKeyStore ConsoleKeys { get; }

    /// <summary>Credentials' metadata.</summary>
    public ICredentialStore Credentials { get; }

    /// <summary>Secrets that all hosts share, sealed.</summary>
    public ISealedRows SealedRows { get; }

    /// <summary>The host inventory.</summary>
    public IRegistryStore<InventoryHost> Hosts { get; }

    /// <summary>Repositories whose runbooks are followed.</summary>
    public ISourceStore Sources { get; }

    /// <summary>Service accounts and their tokens' hashes.</summary>
    public IAccountStore Accounts { get; }

    /// <summary>Schedules.</summary>
    public ScheduleStore Schedules { get; }

    /// <summary>Hooks and their deliveries.</summary>
    public IHookStore Hooks { get; }

    /// <summary>Files that runs are given as inputs.</summary>
    public IInputFileStore InputFiles { get; }

    /// <summary>Files that steps left and that are stored with their run.</summary>
    public IKeptFileStore KeptFiles { get; }

    /// <summary>Old sessions: archives, holds, what is removed.</summary>
    public IRetentionStore Retention { get; }

    /// <summary>Break-glasses, for their grain.</summary>
    public IBreakGlassStore BreakGlass { get; }

    /// <summary>Break-glasses, for readers.</summary>
    public IBreakGlassReader BreakGlassReader { get; }

    /// <summary>The outbox, for its sender.</summary>
    public INotificationStore Notifications { get; }

    /// <summary>The outbox, for its readers.</summary>
    public INotificationLog NotificationLog { get; }

    /// <summary>Who held which credential when.</summary>
    public ICredentialLedger CredentialLeases { get; }

    /// <summary>How much of everything there is.</summary>
    public IInstallationCounts Counts { get; }

    /// <summary>Past runs, for trials of policy.</summary>
    public IPastRuns PastRuns { get; }

    /// <summary>How the runs of runbooks went.</summary>
    public IRunbookStatistics RunbookStatistics { get; }

    /// <summary>How busy the workers were.</summary>
    public ICapacityHistory CapacityHistory { get; }

    /// <summary>What steps did on hosts.</summary>
    public IHostHistory HostHistory { get; }

    /// <summary>What service accounts asked for.</summary>
    public IAccountRequests AccountRequests { get; }

    /// <summary>Reminders that the grain runtime has not taken over yet.</summary>
    public FormerReminders FormerReminders { get; }

    /// <summary>Release assurance, for its grains.</summary>
    public IAssuranceStore Assurance { get; }

    /// <summary>Release assurance, for readers.</summary>
    public IAssuranceReader AssuranceReader { get; }

    /// <summary>Connection string with the rights of the daily work, for what the grain runtime itself keeps in the database.</summary>
    public string WriterConnectionString => _connections.WriterConnectionString;

    internal DatabaseReads Database { get; }

    /// <summary>Why the database answers and cannot write, in words for everybody; null when it can (for <c>/readyz</c>).</summary>
    public Task<string?> FindWriteProblemAsync(CancellationToken cancellationToken) => Database.FindWriteProblemAsync(cancellationToken);

    /// <summary>
    /// Opens a configured database (<c>CAVRA_DATABASE</c>): its login owns the schema, and takes on the lesser roles for the daily work.
    /// </summary>
    /// <param name="replay">Rebuilds a session's view from its history, for <c>at=</c>: the grains' own machine.</param>
    /// <exception cref="StorageStartException">The database is absent, unreachable, too old or newer than this program.</exception>
    public static async Task<PostgresStorage> OpenAsync(
        string connectionString, StorageOptions options, Func<SessionHistory, SessionView?> replay, TimeProvider time, ILoggerFactory loggers,
        CancellationToken cancellationToken = default)
    {
        await PoolerCheck.RequireOwnConnectionAsync(connectionString, cancellationToken);
        // Before the migrations: a newer host must not change the tables under one that runs.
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

    /// <summary>Opens the database of a private cluster.</summary>
    /// <param name="replay">Rebuilds a session's view from its history, for <c>at=</c>: the grains' own machine.</param>
    /// <exception cref="StorageStartException">The database is newer than this program, or a migration failed.</exception>
    public static Task<PostgresStorage> OpenAsync(
        PrivateCluster cluster,
        StorageOptions options,
        Func<SessionHistory, SessionView?> replay,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellationToken = default
    ) => OpenAsync(cluster.OwnerConnectionString, role => (cluster.ConnectionString(role), false), options, replay, time, loggers, cancellationToken);

    /// <summary>Ends the appends that were taken, then closes the connections.</summary>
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
