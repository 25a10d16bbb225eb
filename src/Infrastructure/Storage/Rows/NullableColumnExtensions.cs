using Npgsql;

namespace Cavra.Actors.Storage.Rows;

/// <summary>Reads nullable columns. Rows are fully buffered, so these synchronous calls never block.</summary>
internal static class NullableColumnExtensions
{
    internal static string? GetStringOrNull(this NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetString(column);

    internal static int? GetInt32OrNull(this NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetInt32(column);

    internal static long? GetInt64OrNull(this NpgsqlDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetInt64(column);

    internal static DateTimeOffset? GetTimestampOrNull(this NpgsqlDataReader reader, int column)
        => reader.IsDBNull(column) ? null : new DateTimeOffset(reader.GetDateTime(column));
}
