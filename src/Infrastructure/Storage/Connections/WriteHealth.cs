using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Remembers that the server answers and cannot write: its disk is full, or it is read-only. Reads still succeed, and load balancers
/// have to be told.
/// </summary>
internal sealed class WriteHealth
{
    // Larger than what free space in existing pages could take: only a disk with room passes.
    private const string Probe =
        "CREATE TEMPORARY TABLE cavra_room ON COMMIT DROP AS SELECT repeat(md5(n::text), 16) AS filler FROM generate_series(1, 256) n";
    private volatile string? _problem;

    /// <summary>A statement failed.</summary>
    internal void Note(Exception error)
    {
        if (ProblemOf(error) is { } problem) _problem = problem;
    }

    /// <summary>A commit succeeded.</summary>
    internal void Works() => _problem = null;

    /// <summary>Null when the server can write; while it could not, it is asked again, so that nobody has to try with real work.</summary>
    internal async Task<string?> FindProblemAsync(NpgsqlDataSource source, CancellationToken cancellationToken)
    {
        if (_problem is null) return null;
        try
        {
            await using var command = source.CreateCommand(Probe);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException e) when (ProblemOf(e) is { } problem)
        {
            return _problem = problem;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // No right to make temporary tables: the next commit has to show it.
        }
        _problem = null;
        return null;
    }

    private static string? ProblemOf(Exception error) => (error as PostgresException)?.SqlState switch
    {
        PostgresErrorCodes.DiskFull => "the database server's disk is full",
        PostgresErrorCodes.ReadOnlySqlTransaction => "the database is read-only",
        _ => null,
    };
}
