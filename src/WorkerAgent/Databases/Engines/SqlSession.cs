using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>A connection to a step's database. Subclasses handle transactions and interpret errors for one kind of server.</summary>
internal abstract class SqlSession(DbConnection connection, SqlEngine engine) : IAsyncDisposable
{
    /// <summary>How long to wait for the server to confirm that it canceled a statement before the connection is abandoned.</summary>
    internal const int CancelTimeoutSeconds = 5;
    private const string PasswordVariable = "DB_PASSWORD";
    private const string UserVariable = "DB_USER";

    private static readonly TimeSpan RollbackTimeout = TimeSpan.FromMinutes(5);

    protected DbConnection Connection => connection;

    /// <summary>Receives each line of the server's notices and warnings.</summary>
    internal Action<string> WriteNotice { get; init; } = line => Console.Error.WriteLine(line);

    internal bool IsOpen => connection.State == ConnectionState.Open;

    /// <summary>Whether the statements run in a transaction that this session has started.</summary>
    internal bool HasTransaction { get; private protected set; }

    internal SqlEngine Engine { get; } = engine;

    /// <summary>Whether an error in response to <c>COMMIT</c> proves that nothing was committed.</summary>
    internal virtual bool ReportsCommitReliably => false;

    protected SqlProgress Progress { get; } = new(engine);

    /// <summary>Returns the user name from the credential or, if there is none, from the URL.</summary>
    protected static string GetUserName(SqlStepRequest call) =>
        Environment.GetEnvironmentVariable(UserVariable) ?? Uri.UnescapeDataString(call.DatabaseUrl.UserInfo);

    protected static string? Password => Environment.GetEnvironmentVariable(PasswordVariable)?.TrimEnd('\r', '\n');

    internal static string GetDatabaseName(SqlStepRequest call) => Uri.UnescapeDataString(call.DatabaseUrl.AbsolutePath.TrimStart('/'));

    /// <summary>Opens the connection and configures the session.</summary>
    /// <param name="statementTimeout">The server-side statement timeout, which applies even if the client is no longer there to cancel.</param>
    internal async Task OpenAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken)
    {
        await connection.OpenAsync(cancellationToken);
        await ConfigureSessionAsync(statementTimeout, cancellationToken);
    }

    /// <summary>Starts a transaction at the server's default isolation level, which the drivers' own methods would override.</summary>
    internal abstract Task BeginTransactionAsync(CancellationToken cancellationToken);

    /// <summary>Commits the transaction. The session must be closed next.</summary>
    internal abstract Task CommitAsync(CancellationToken cancellationToken);

    /// <summary>Creates a command for the statement and binds its parameter values.</summary>
    internal abstract DbCommand CreateCommand(SqlStatement statement);

    /// <summary>Runs Cavra's own statements.</summary>
    internal async Task ExecuteAsync(string sql, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(new(sql, []));
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Runs one of Cavra's own queries, and returns the values of all rows. None may be null.</summary>
    internal async Task<List<string>> QueryAsync(SqlStatement query, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(query);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var values = new List<string>();
        while (await reader.ReadAsync(cancellationToken))
            values.AddRange(Enumerable.Range(0, reader.FieldCount).Select(column => FormatValue(reader, column, ColumnKind.Text)));
        return values;
    }

    /// <summary>Must precede each of the step's statements, so that <see cref="RollBackAsync"/> knows what has run.</summary>
    internal virtual Task StartStatementAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        Progress.StartStatement(statement.Text);
        return Task.CompletedTask;
    }

    /// <summary>Records that the statement succeeded. Returns why it has nevertheless not done its work, or null.</summary>
    internal virtual Task<string?> CompleteStatementAsync(CancellationToken cancellationToken)
    {
        Progress.CompleteStatement();
        return Task.FromResult<string?>(null);
    }

    /// <summary>Gives up what is not committed, and returns what remains. Returns null if the server does not respond.</summary>
    /// <param name="serverError">The error with which the server rejected the last statement, or null.</param>
    internal async Task<SqlRollbackResult?> RollBackAsync(DbException? serverError)
    {
        if (Progress.Sent.Count == 0)
            return new(IsComplete: true);
        using var deadline = new CancellationTokenSource(RollbackTimeout);
        try
        {
            return await VerifyRollbackAsync(serverError, deadline.Token);
        }
        catch (Exception error) when (error is DbException or InvalidOperationException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Raises the errors, such as deferred constraint violations, that would otherwise appear only at <c>COMMIT</c>.</summary>
    internal virtual Task CheckDeferredConstraintsAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Rolls back a transaction whose statements all succeeded. Returns false if any changes remain.</summary>
    internal virtual async Task<bool> TryRollBackDryRunAsync() => (await VerifyRollbackAsync(null, CancellationToken.None)).IsComplete;

    /// <summary>Keeps a pooler from passing on the settings that statements have made outside a transaction.</summary>
    internal virtual Task DiscardSettingsAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the server's own error, which a cancellation wraps, or null.</summary>
    internal DbException? FindServerError(Exception error) =>
        new[] { error, error.InnerException }.OfType<DbException>().FirstOrDefault(IsServerError);

    /// <summary>Returns whether the server itself reported that the statement failed, as opposed to its response being lost.</summary>
    internal abstract bool IsServerError(Exception error);

    /// <summary>Returns whether a connection pooler refused to start a transaction, as PgBouncer does in statement mode.</summary>
    internal virtual bool IsTransactionUnsupported(Exception error) => false;

    /// <summary>Returns whether the server canceled the statement because of a timeout.</summary>
    internal abstract bool IsTimeout(Exception error);

    /// <summary>Returns the server's message for the error.</summary>
    internal virtual string GetErrorMessage(Exception error) => error.Message;

    /// <summary>Returns the server's additional details about the error, one per line.</summary>
    internal virtual IEnumerable<string> GetErrorDetails(Exception error, SqlStatement statement) => [];

    /// <summary>Prints the warnings of a successful statement that returned rows, for servers that do not send them automatically.</summary>
    internal virtual Task PrintWarningsAsync() => Task.CompletedTask;

    /// <summary>Warns if policies hide rows of a table that the step names. Call it before the first statement.</summary>
    internal virtual Task PrintRowSecurityWarningAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    internal abstract ColumnKind GetColumnKind(DbDataReader reader, int column);

    /// <summary>Returns a non-null value in the server's text format. Booleans are <c>True</c> or <c>False</c>.</summary>
    internal abstract string FormatValue(DbDataReader reader, int column, ColumnKind kind);

    /// <summary>Returns null unless the step is wrapped, and the engine's client prints other text than <see cref="FormatValue"/>.</summary>
    internal virtual IClientFormat? CreateClientFormat(DbDataReader reader) => null;

    protected abstract Task<SqlRollbackResult> VerifyRollbackAsync(DbException? serverError, CancellationToken cancellationToken);

    /// <summary>Sets the session's statement timeout and subscribes to server notices.</summary>
    protected abstract Task ConfigureSessionAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken);

    /// <summary>Returns the path of the CA file that validates the server's certificate, or null to use the system's CAs.</summary>
    protected static string? GetCaFilePath(SqlStepRequest call)
    {
        var path = call.Options.RootCertificate;
        if (path is null || path == SqlUrlOptions.SystemTrustStore)
            return null;
        if (!File.Exists(path))
            throw new FileNotFoundException($"the CA file {path} is not accessible to the step");
        return path;
    }

    /// <summary>Prints server notices and warnings as they arrive.</summary>
    protected void PrintNotices(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            WriteNotice(line);
    }

    /// <summary>Tells the operator that the server itself will not stop a statement that outlives the step.</summary>
    protected void WarnAboutRejectedSetting(string name, string reason) =>
        PrintNotices([$"WARNING:  The server rejected the setting {name}, so a statement may keep running if the connection is lost: {reason}"]);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
