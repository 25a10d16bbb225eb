using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Asks one kind of server about statements. It runs none, and takes no lock that blocks reading or writing rows.</summary>
internal interface IStatementChecker
{
    Task BeginAsync(CancellationToken cancellationToken);

    /// <exception cref="DbException">The server cannot tell, for example because a table is locked.</exception>
    Task<SqlProblem?> FindProblemAsync(SqlStatement statement, CheckScope scope, CancellationToken cancellationToken);

    /// <summary>Checks the options of an export that the server formats itself.</summary>
    Task<SqlProblem?> FindExportProblemAsync(SqlExport export, CancellationToken cancellationToken) => Task.FromResult<SqlProblem?>(null);
}

/// <summary>Which problems count, given that earlier statements can create names and grant rights. Each includes those before it.</summary>
internal enum CheckScope
{
    Nothing,
    Syntax,
    Privileges,
    Everything,
}

/// <summary>Why a statement would fail: the server's error, or a description without values.</summary>
/// <param name="Operation">The work whose grants would allow the statement.</param>
internal sealed record SqlProblem(DbException? Error, string? Description = null, DatabaseOperation? Operation = null)
{
    internal static SqlProblem ForMissingRight(string right, DatabaseOperation? operation) => new(null, $"it needs {right}", operation);
}
