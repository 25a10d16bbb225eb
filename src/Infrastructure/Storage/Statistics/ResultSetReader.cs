using Npgsql;

namespace Cavra.Actors.Storage.Statistics;

/// <summary>Reads all rows of a result set. The query itself must limit the number of rows.</summary>
internal static class ResultSetReader
{
    internal static async Task<ImmutableArray<T>> ReadAllAsync<T>(
        NpgsqlDataReader reader, Func<NpgsqlDataReader, T> mapRow, CancellationToken cancellationToken)
    {
        var rows = ImmutableArray.CreateBuilder<T>();
        while (await reader.ReadAsync(cancellationToken)) rows.Add(mapRow(reader));
        return rows.ToImmutable();
    }
}
