using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Operations;

/// <summary>
/// Stores the instance's format level and reports the level that each server and worker supports. Servers advertise their level in the
/// application name of their connections, so it is visible exactly as long as they can write. Older releases are recognized by their fixed
/// application name.
/// </summary>
public sealed class FormatLevelStore
{
    private const string LegacyApplicationName = "cavra";
    private const int MaxApplicationNameLength = 63;

    private const string SelectMembersSql = $"""
        SELECT 'host', application_name, host(max(client_addr)), NULL, NULL::text[] FROM pg_stat_activity
            WHERE datname = current_database() AND usename = session_user
                AND (application_name = '{LegacyApplicationName}' OR application_name LIKE '{LegacyApplicationName}/%')
            GROUP BY application_name, CASE WHEN application_name = '{LegacyApplicationName}' THEN client_addr END
        UNION ALL SELECT 'worker', worker_id, registration ->> 'version', registration -> 'labels' ->> '{FormatLevel.Label}', tenants
            FROM agent_workers WHERE registered AND state <> 'offline'
        ORDER BY 1, 2
        """;

    private const string RaiseLevelSql = """
        UPDATE installation SET format_level = $1
        WHERE format_level < $1 AND (format_level = 0 OR now() - pg_postmaster_start_time() > $2)
        """;

    private readonly DatabaseExecutor _database;

    internal FormatLevelStore(DatabaseExecutor database) => _database = database;

    /// <summary>Returns the PostgreSQL application name for a server's connections, which includes its format level and version.</summary>
    internal static string FormatApplicationName(string serverName)
    {
        var name = $"{LegacyApplicationName}/{FormatLevel.Newest} {ProductVersion.Number} {serverName}";
        return name.Length <= MaxApplicationNameLength ? name : name[..MaxApplicationNameLength];
    }

    /// <summary>Returns every connected server and online worker, with the format level that it supports.</summary>
    public Task<ImmutableArray<FormatMember>> ListMembersAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectMembersSql),
        static async (reader, token) =>
        {
            var members = ImmutableArray.CreateBuilder<FormatMember>();
            while (await reader.ReadAsync(token))
            {
                members.Add(reader.GetString(0) == "host"
                    ? ParseServerMember(reader.GetString(1), reader.GetStringOrNull(2))
                    : new("worker", reader.GetString(1), reader.GetStringOrNull(2), ParseLevel(reader.GetStringOrNull(3)))
                    {
                        Tenants = [.. ((string[])reader.GetValue(4)).Select(t => new TenantId(t))],
                    });
            }

            return members.ToImmutable();
        },
        cancellationToken);

    /// <summary>Returns the stored format level, or 0 for a new database.</summary>
    public Task<int> ReadLevelAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT format_level FROM installation"),
        static async (reader, token) => await reader.ReadAsync(token) ? reader.GetInt32(0) : 0,
        cancellationToken);

    /// <summary>
    /// Raises the format level and returns the stored level. Does nothing shortly after a PostgreSQL restart, when some servers may not
    /// have reconnected yet.
    /// </summary>
    /// <param name="level">The highest level that all servers and workers support.</param>
    /// <param name="reconnectPeriod">How long after a PostgreSQL restart all running servers are assumed to have reconnected.</param>
    public async Task<int> RaiseLevelAsync(int level, TimeSpan reconnectPeriod, CancellationToken cancellationToken)
    {
        await _database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(RaiseLevelSql, level, reconnectPeriod));
        return await ReadLevelAsync(cancellationToken);
    }

    private static FormatMember ParseServerMember(string applicationName, string? address) =>
        applicationName.Split(' ', 3) is [var format, var release, var name]
            ? new("host", name, release, ParseLevel(format[(LegacyApplicationName.Length + 1)..]))
            : new("host", address ?? "this machine", null, FormatLevel.Unreported);

    private static int ParseLevel(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : FormatLevel.Unreported;
}
