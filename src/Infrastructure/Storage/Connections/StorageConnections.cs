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
    private readonly string _enterAppend;
    private readonly int _commandTimeoutSeconds;

    /// <summary>Configures the data sources without opening a connection.</summary>
    /// <param name="connectionString">
    /// Returns the connection string for a role, and whether the connection must switch to that role after login.
    /// </param>
    internal StorageConnections(
        Func<string, (string ConnectionString, bool MustSetRole)> connectionString,
        StorageOptions options,
        DatabaseLayout? layout = null
    )
    {
        layout ??= DatabaseLayout.Usual;
        Options = options;
        _commandTimeoutSeconds = Math.Clamp((int)options.CommandTimeout.TotalSeconds, 1, 60);
        var (append, mustSetRole) = connectionString(layout.Writer);
        _enterAppend = layout.Enter(mustSetRole ? layout.Writer : null);
        _appendConnectionString = Shape(append, pool: 0).ConnectionString;
        WriterConnectionString = mustSetRole
            ? new NpgsqlConnectionStringBuilder(append) { Options = "-c role=" + layout.Writer }.ConnectionString
            : append;
        Store = Build(connectionString(layout.Writer), layout, layout.Writer, options.StoreConnections);
        Reads = Build(connectionString(layout.Reader), layout, layout.Reader, options.ReadConnections);
    }

    internal StorageOptions Options { get; }

    internal WriteHealth Writes { get; } = new();

    /// <summary>Identifies the database in error messages.</summary>
    internal string Place => DatabasePlace.Of(_appendConnectionString);

    /// <summary>A connection string that assumes the writer role at login, for components that open their own connections.</summary>
    internal string WriterConnectionString { get; }

    /// <summary>The data source for all writes except journal appends, and for cross-tenant reads by grains.</summary>
    internal NpgsqlDataSource Store { get; }

    /// <summary>The data source for single-tenant reads. Row-level security applies.</summary>
    internal NpgsqlDataSource Reads { get; }

    /// <summary>Opens a dedicated connection for one append loop. Its statements are planned once and avoid sequential scans.</summary>
    internal async Task<NpgsqlConnection> OpenAppendAsync(CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(_appendConnectionString);
        try
        {
            await connection.OpenAsync(cancellationToken);
            await using var command = new NpgsqlCommand($"""
                {_enterAppend}
                SET plan_cache_mode = force_generic_plan;
                SET enable_seqscan = off;
                SET enable_mergejoin = off;
                SET jit = off;
                SET statement_timeout = {_commandTimeoutSeconds * 1000};
                SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
                """, connection);
            await command.ExecuteNonQueryAsync(cancellationToken);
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
        await Store.DisposeAsync();
        await Reads.DisposeAsync();
    }

    private NpgsqlDataSource Build((string ConnectionString, bool MustSetRole) source, DatabaseLayout layout, string role, int connections)
    {
        var builder = new NpgsqlDataSourceBuilder
        {
            ConnectionStringBuilder = { ConnectionString = Shape(source.ConnectionString, connections).ConnectionString },
        };
        if (layout.Enter(source.MustSetRole ? role : null) is { Length: > 0 } enter)
            builder.UsePhysicalConnectionInitializer(connection => Execute(connection, enter), connection => ExecuteAsync(connection, enter));
        return builder.Build();
    }

    private NpgsqlConnectionStringBuilder Shape(string connectionString, int pool) => new(connectionString)
    {
        Pooling = pool > 0,
        MaxPoolSize = Math.Max(1, pool),
        // These connections keep no state beyond a transaction, and the default reset would drop the role.
        NoResetOnClose = true,
        MaxAutoPrepare = 64,
        AutoPrepareMinUsages = 2,
        Timeout = _commandTimeoutSeconds,
        CommandTimeout = _commandTimeoutSeconds,
        CancellationTimeout = 500,
        TcpKeepAlive = true,
        IncludeErrorDetail = false,
        ApplicationName = FormatLevelStore.ConnectionName(Options.Host),
    };

#pragma warning disable CA2100 // Quoted names.
    private static void Execute(NpgsqlConnection connection, string sql)
    {
        using var command = new NpgsqlCommand(sql, connection);
        command.ExecuteNonQuery();
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
#pragma warning restore CA2100
}
