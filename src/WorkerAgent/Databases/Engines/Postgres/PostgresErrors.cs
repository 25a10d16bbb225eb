using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal static class PostgresErrors
{
    internal static SqlError Describe(PostgresException error) => new(Classify(error), error.MessageText)
    {
        HasNoValues = error is { SqlState: ['4', '2', ..], Position: > 0, Where: null }
            or { SqlState: ['2', '3', ..], TableName: not null, Where: null },
        Details = [.. ListDetails(error)],
        Obstacle = error.SqlState switch
        {
            PostgresErrorCodes.InsufficientPrivilege => new("the write user cannot read all changed rows", DestroysData: false),
            PostgresErrorCodes.QueryCanceled => UnsavedRowRunner.SlowChange,
            PostgresErrorCodes.SerializationFailure => new("other transactions keep changing the rows", DestroysData: false),
            _ => null,
        },
    };

    private static SqlErrorKind Classify(PostgresException error) => error.SqlState switch
    {
        PostgresErrorCodes.QueryCanceled => SqlErrorKind.Timeout,
        PostgresErrorCodes.LockNotAvailable => SqlErrorKind.LockTimeout,
        PostgresErrorCodes.InsufficientPrivilege => SqlErrorKind.MissingPrivilege,
        PostgresErrorCodes.DuplicateColumn or PostgresErrorCodes.DuplicateObject => SqlErrorKind.DuplicateName,
        PostgresErrorCodes.DuplicateSchema or PostgresErrorCodes.DuplicateTable => SqlErrorKind.DuplicateName,
        _ => SqlErrorKind.Other,
    };

    private static IEnumerable<string> ListDetails(PostgresException error)
    {
        if (error.Detail is { } detail)
            yield return $"DETAIL:  {detail}";
        if (error.Hint is { } hint)
            yield return $"HINT:  {hint}";
        // It names the line and the column of an imported file.
        if (error.Where is { } context && context.StartsWith("COPY ", StringComparison.Ordinal))
            yield return $"CONTEXT:  {context}";
    }
}
