using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Schema;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Provides the three kinds of database connection, each with its own role and limit: journal appends, other writes, and tenant reads.
/// </summary>
internal sealed class StorageConnections : IAsyncDisposable
{
    private readonly string _appendConnectionString;
    private readonly string _appendSetupSql;
    private readonly int _commandTimeoutSeconds;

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
        SystemDataSource = CreateWriterDataSource(options.StoreConnections);
        TenantDataSource = BuildDataSource(getConnectionString(layout.ReaderRole), layout, layout.ReaderRole, options.ReadConnections);
    }

    internal StorageOptions Options { get; }

    /// <summary>Null for a private PostgreSQL server, which has no standby.</summary>
    internal FailoverGuard? Failover { get; }

    internal Func<int, NpgsqlDataSource> CreateWriterDataSource { get; }

    internal WriteHealthMonitor WriteMonitor { get; } = new();

    /// <summary>Identifies the database in error messages.</summary>
    internal string Location => DatabaseLocationFormatter.FormatLocation(_appendConnectionString);

    /// <summary>A connection string that assumes the writer role at login, for components that open their own connections.</summary>
    internal string WriterConnectionString { get; }

    /// <summary>The data source for all writes except journal appends, and for cross-tenant reads by grains.</summary>
    internal NpgsqlDataSource SystemDataSource { get; }

    /// <summary>The data source for single-tenant reads. Row-level security applies.</summary>
    internal NpgsqlDataSource TenantDataSource { get; }

    /// <summary>Opens a dedicated connection for one append loop. Its statements are planned once and avoid sequential scans.</summary>
    internal async Task<NpgsqlConnection> OpenAppendConnectionAsync(CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(_appendConnectionString);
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
        await SystemDataSource.DisposeAsync();
        await TenantDataSource.DisposeAsync();
        if (Failover is not null) await Failover.DisposeAsync();
    }

    private NpgsqlDataSource BuildDataSource((string ConnectionString, bool MustSetRole) source, DatabaseLayout layout, string role, int poolSize)
    {
        var builder = new NpgsqlDataSourceBuilder
        {
            ConnectionStringBuilder = { ConnectionString = ConfigureConnectionString(source.ConnectionString, poolSize).ConnectionString },
        };
        if (Failover?.AdmissionSql + layout.BuildConnectionSetupSql(source.MustSetRole ? role : null) is { Length: > 0 } setupSql)
            builder.UsePhysicalConnectionInitializer(
                connection => ExecuteSql(connection, setupSql), connection => ExecuteSqlAsync(connection, setupSql));
        return builder.Build();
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
        ApplicationName = FormatLevelStore.FormatApplicationName(Options.ServerName),
    };

#pragma warning disable CA2100 // Quoted names.
    private void ExecuteSql(NpgsqlConnection connection, string sql)
    {
        using var command = new NpgsqlCommand(sql, connection);
        var timeline = command.ExecuteScalar();
        Failover?.EnsureAdmitted(timeline);
    }

    private async Task ExecuteSqlAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        var timeline = await command.ExecuteScalarAsync();
        Failover?.EnsureAdmitted(timeline);
    }
#pragma warning restore CA2100
}
