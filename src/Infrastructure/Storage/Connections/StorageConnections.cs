using System.Collections.Concurrent;
using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Storage.Schema;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Provides the three kinds of database connection, each with its own role and limit: journal appends, other writes, and tenant reads.
/// </summary>
internal sealed class StorageConnections : IAsyncDisposable
{
    private const int MaxOrleansConnections = 10;

    private readonly string _appendConnectionString;
    private readonly string _appendSetupSql;
    private readonly int _commandTimeoutSeconds;

    // A ConcurrentBag would keep this object and its server alive for as long as the thread that created it.
    private readonly ConcurrentQueue<PrimaryDataSource> _pools = [];
    private readonly PrimaryDataSource _systemPool;
    private readonly PrimaryDataSource _tenantPool;

    /// <summary>Configures the data sources without opening a connection.</summary>
    /// <param name="getConnectionString">
    /// Returns the connection string for a role, and whether the connection must switch to that role after login.
    /// </param>
    internal StorageConnections(
        Func<string, (string ConnectionString, bool MustSetRole)> getConnectionString,
        StorageOptions options,
        DatabaseLayout? layout = null,
        FailoverGuard? failover = null
    )
    {
        layout ??= DatabaseLayout.Default;
        Options = options;
        Failover = failover;
        _commandTimeoutSeconds = Math.Clamp((int)options.CommandTimeout.TotalSeconds, 1, 60);
        var (append, mustSetRole) = getConnectionString(layout.WriterRole);
        _appendSetupSql = failover?.AdmissionSql + layout.BuildConnectionSetupSql(mustSetRole ? layout.WriterRole : null);
        _appendConnectionString = ConfigureConnectionString(append, poolSize: 0).ConnectionString;
        WriterConnectionString = mustSetRole
            ? new NpgsqlConnectionStringBuilder(append) { Options = "-c role=" + layout.WriterRole }.ConnectionString
            : append;
        CreateWriterDataSource = poolSize => BuildDataSource(getConnectionString(layout.WriterRole), layout, layout.WriterRole, poolSize);
        _systemPool = CreateWriterDataSource(options.StoreConnections);
        _tenantPool = BuildDataSource(getConnectionString(layout.ReaderRole), layout, layout.ReaderRole, options.ReadConnections);
        OrleansDataSource = BuildOrleansDataSource();
        failover?.Primary.OnFound = ClearPools;
    }

    internal StorageOptions Options { get; }

    /// <summary>Null for a private PostgreSQL server, which has no standby.</summary>
    internal FailoverGuard? Failover { get; }

    internal Func<int, PrimaryDataSource> CreateWriterDataSource { get; }

    internal WriteHealthMonitor WriteMonitor { get; } = new();

    /// <summary>Identifies the database in error messages.</summary>
    internal string Location => DatabaseLocationFormatter.FormatLocation(_appendConnectionString);

    /// <summary>A connection string that assumes the writer role at login, for components that open their own connections.</summary>
    internal string WriterConnectionString { get; }

    /// <summary>The data source for all writes except journal appends, and for cross-tenant reads by grains.</summary>
    internal NpgsqlDataSource SystemDataSource => _systemPool.Current;

    /// <summary>The data source for single-tenant reads. Row-level security applies.</summary>
    internal NpgsqlDataSource TenantDataSource => _tenantPool.Current;

    internal PrimaryDataSource OrleansDataSource { get; }

    /// <summary>Discards all pooled connections after one was dropped or turned out to be read-only, because the others are probably alike.</summary>
    internal void RecordFailure(Exception error)
    {
        WriteMonitor.RecordFailure(error);
        var isReadOnly = error is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction };
        if (isReadOnly) Failover?.Primary.ReportReadOnly();
        if (isReadOnly || error is PostgresException { InvariantSeverity: "FATAL", SqlState: ['5', '7', ..] } or { InnerException: IOException })
            ClearPools();
    }

    /// <summary>Opens a dedicated connection for one append loop. Its statements are planned once and avoid sequential scans.</summary>
    internal async Task<NpgsqlConnection> OpenAppendConnectionAsync(CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(PrimaryLocator.WithHost(_appendConnectionString, Failover?.Primary.Host ?? ""));
        try
        {
            await connection.OpenAsync(cancellationToken);
            await using var command = new NpgsqlCommand($"""
                {_appendSetupSql}
                SET plan_cache_mode = force_generic_plan;
                SET enable_seqscan = off;
                SET enable_mergejoin = off;
                SET jit = off;
                SET statement_timeout = {_commandTimeoutSeconds * 1000};
                SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
                """, connection);
            var timeline = await command.ExecuteScalarAsync(cancellationToken);
            Failover?.EnsureAdmitted(timeline);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Failover?.Primary.OnFound = null;
        foreach (var pool in _pools) await pool.DisposeAsync();
        if (Failover is not null) await Failover.DisposeAsync();
    }

    private void ClearPools()
    {
        foreach (var pool in _pools) pool.Clear();
    }

    private PrimaryDataSource BuildDataSource((string ConnectionString, bool MustSetRole) source, DatabaseLayout layout, string role, int poolSize)
    {
        var setupSql = Failover?.AdmissionSql + layout.BuildConnectionSetupSql(source.MustSetRole ? role : null);
        return AddPool(ConfigureConnectionString(source.ConnectionString, poolSize), setupSql);
    }

    // The Orleans providers use unqualified table names (migration 0050), and share one small pool.
    private PrimaryDataSource BuildOrleansDataSource() => AddPool(
        new(WriterConnectionString) { SearchPath = "orleans", ApplicationName = "cavra-orleans", MinPoolSize = 0, MaxPoolSize = MaxOrleansConnections },
        setupSql: "");

    private PrimaryDataSource AddPool(NpgsqlConnectionStringBuilder settings, string setupSql)
    {
        var pool = new PrimaryDataSource(settings.ConnectionString, Failover?.Primary, text => new NpgsqlDataSourceBuilder(text)
            .UsePhysicalConnectionInitializer(connection => Initialize(connection, setupSql), connection => InitializeAsync(connection, setupSql))
            .Build());
        _pools.Enqueue(pool);
        return pool;
    }

    private NpgsqlConnectionStringBuilder ConfigureConnectionString(string connectionString, int poolSize) => new(connectionString)
    {
        Pooling = poolSize > 0,
        MaxPoolSize = Math.Max(1, poolSize),
        // These connections keep no state beyond a transaction, and the default reset would drop the role.
        NoResetOnClose = true,
        MaxAutoPrepare = 64,
        AutoPrepareMinUsages = 2,
        Timeout = _commandTimeoutSeconds,
        CommandTimeout = _commandTimeoutSeconds,
        CancellationTimeout = 500,
        TcpKeepAlive = true,
        IncludeErrorDetail = false,
        ApplicationName = ServerApplicationName.Format(Options.ServerName),
    };

#pragma warning disable CA2100 // Quoted names.
    private void Initialize(NpgsqlConnection connection, string sql)
    {
        if (PrimaryLocator.IsReadOnly(connection)) Failover?.Primary.ReportReadOnly();
        if (sql.Length == 0) return;
        using var command = new NpgsqlCommand(sql, connection);
        var timeline = command.ExecuteScalar();
        Failover?.EnsureAdmitted(timeline);
    }

    private async Task InitializeAsync(NpgsqlConnection connection, string sql)
    {
        if (PrimaryLocator.IsReadOnly(connection)) Failover?.Primary.ReportReadOnly();
        if (sql.Length == 0) return;
        await using var command = new NpgsqlCommand(sql, connection);
        var timeline = await command.ExecuteScalarAsync();
        Failover?.EnsureAdmitted(timeline);
    }
#pragma warning restore CA2100
}
