using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Keeps servers with different data formats from running together (docs/adr/0057).</summary>
/// <param name="timeout">How long to wait for older servers to stop.</param>
internal sealed class DataFormatGuard(string ownerConnectionString, TimeSpan timeout, ILogger logger)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    // I/O always uses the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;

    /// <summary>Migrates the database once no older server is connected, and records this release's format.</summary>
    /// <exception cref="StorageStartException">An older server keeps running, or a newer one has migrated the database.</exception>
    public async Task<DatabaseLayout> MigrateAloneAsync(Func<Task<DatabaseLayout>> migrate, CancellationToken cancellationToken)
    {
        await WaitForOlderServersAsync(cancellationToken);
        var layout = await migrate();

        // An older server may have started just before the migration. It can open no more connections, but has some.
        if (await RaiseStoredFormatAsync(layout, cancellationToken)) await WaitForOlderServersAsync(cancellationToken);
        return layout;
    }

    private async Task WaitForOlderServersAsync(CancellationToken cancellationToken)
    {
        var started = _clock.GetTimestamp();
        await using var connection = await DatabaseStartupChecker.OpenUnpooledAsync(ownerConnectionString, cancellationToken);
        for (var isFirst = true; await DescribeOlderServersAsync(connection, cancellationToken) is { Length: > 0 } servers; isFirst = false)
        {
            if (_clock.GetElapsedTime(started) >= timeout)
                throw CreateError("older_server_running", connection,
                    $"Cavra {ProductVersion.Number} (data format {FormatLevel.Newest}) cannot start while servers of an older format use the database: {servers}. Upgrade or stop them. If their machines are gone, end their connections in PostgreSQL.");
            if (isFirst) logger.LogWaitingForOlderServers(servers);
            await Task.Delay(PollInterval, _clock, cancellationToken);
        }
    }

    private static async Task<string> DescribeOlderServersAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var servers = new List<FormatMember>();
        try
        {
            await using var command = new NpgsqlCommand(ServerApplicationName.SelectAllSql, connection);
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken)) servers.Add(ServerApplicationName.Parse(reader.GetString(0)));
        }
        catch (NpgsqlException e)
        {
            throw DatabaseStartupChecker.ToStartException(e, connection);
        }

        return string.Join(", ", servers.Where(server => server.Format < FormatLevel.Newest)
            .Select(server => $"{server.Name} ({server.Release}, format {server.Format})"));
    }

    /// <summary>Returns whether the stored format was older.</summary>
    private async Task<bool> RaiseStoredFormatAsync(DatabaseLayout layout, CancellationToken cancellationToken)
    {
        var table = DatabaseLayout.QuoteIdentifier(layout.Schema) + ".installation";
        await using var connection = await DatabaseStartupChecker.OpenUnpooledAsync(ownerConnectionString, cancellationToken);
        try
        {
#pragma warning disable CA2100 // A quoted name and a constant.
            await using var read = new NpgsqlCommand($"SELECT format_level FROM {table}", connection);
            await using var raise = new NpgsqlCommand($"UPDATE {table} SET format_level = greatest(format_level, {FormatLevel.Newest})", connection);
#pragma warning restore CA2100
            var stored = await read.ExecuteScalarAsync(cancellationToken) as int? ?? 0;
            if (stored > FormatLevel.Newest)
                throw CreateError("database_newer", connection,
                    $"The database has data format {stored}, but Cavra {ProductVersion.Number} supports only {FormatLevel.Newest}. Upgrade this server, or restore an older backup.");
            if (stored == FormatLevel.Newest) return false;
            await raise.ExecuteNonQueryAsync(cancellationToken);
            if (stored > 0) logger.LogFormatRaised(stored, FormatLevel.Newest);
            return true;
        }
        catch (NpgsqlException e)
        {
            throw DatabaseStartupChecker.ToStartException(e, connection);
        }
    }

    private static StorageStartException CreateError(string code, NpgsqlConnection connection, string message) =>
        new(code, $"{message} Database: {DatabaseLocationFormatter.FormatLocation(connection)}.");
}
