using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A connection to a step's database. Subclasses handle transactions and interpret errors for one kind of server.</summary>
internal abstract class SqlSession(DbConnection connection) : IAsyncDisposable
{
    /// <summary>How long to wait for the server to confirm that it canceled a statement before the connection is abandoned.</summary>
    internal const int CancelTimeoutSeconds = 5;
    private const string PasswordVariable = "DB_PASSWORD";
    private const string UserVariable = "DB_USER";

    protected DbConnection Connection => connection;

    /// <summary>Receives each line of the server's notices and warnings.</summary>
    internal Action<string> WriteNotice { get; init; } = line => Console.Error.WriteLine(line);

    internal bool IsOpen => connection.State == ConnectionState.Open;

    /// <summary>Returns the user name from the credential or, if there is none, from the URL.</summary>
    protected static string GetUserName(SqlStepRequest call) =>
        Environment.GetEnvironmentVariable(UserVariable) ?? Uri.UnescapeDataString(call.DatabaseUrl.UserInfo);

    protected static string? Password => Environment.GetEnvironmentVariable(PasswordVariable)?.TrimEnd('\r', '\n');

    internal static string GetDatabaseName(SqlStepRequest call) => Uri.UnescapeDataString(call.DatabaseUrl.AbsolutePath.TrimStart('/'));

    internal static SqlSession Create(SqlStepRequest call) => call.IsPostgres ? new PostgresSession(call) : new MySqlSession(call);

    /// <summary>Opens the connection and configures the session.</summary>
    /// <param name="statementTimeout">The server-side statement timeout, which applies even if the client is no longer there to cancel.</param>
    internal async Task OpenAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken)
    {
        await connection.OpenAsync(cancellationToken);
        await ConfigureSessionAsync(statementTimeout, cancellationToken);
    }

    /// <summary>Starts a transaction in such a way that <see cref="RollBackTransactionAsync"/> can detect an incomplete rollback.</summary>
    internal abstract Task<DbTransaction> BeginTransactionAsync(CancellationToken cancellationToken);

    /// <summary>Creates a command for the statement and binds its parameter values.</summary>
    internal abstract DbCommand CreateCommand(SqlStatement statement, DbTransaction? transaction);

    /// <summary>Rolls back the transaction.</summary>
    /// <param name="executed">The statements executed so far.</param>
    /// <param name="isCommitting">True if the server rejected the commit.</param>
    /// <returns>True if the server confirms that no changes remain, false if some remain, or null if the server does not report it.</returns>
    internal abstract Task<bool?> RollBackTransactionAsync(DbTransaction transaction, IEnumerable<SqlStatement> executed, bool isCommitting);

    /// <summary>Raises the errors, such as deferred constraint violations, that would otherwise appear only at <c>COMMIT</c>.</summary>
    internal virtual Task CheckDeferredConstraintsAsync(DbTransaction transaction, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Rolls back a transaction whose statements all succeeded. Returns false if any changes remain.</summary>
    internal virtual async Task<bool> TryRollBackDryRunAsync(DbTransaction transaction, IEnumerable<SqlStatement> executed) =>
        await RollBackTransactionAsync(transaction, executed, isCommitting: false) == true;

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
    internal virtual Task PrintWarningsAsync(DbTransaction? transaction) => Task.CompletedTask;

    internal abstract ColumnKind GetColumnKind(DbDataReader reader, int column);

    /// <summary>Returns a non-null value in the server's text format. Booleans are <c>True</c> or <c>False</c>.</summary>
    internal abstract string FormatValue(DbDataReader reader, int column, ColumnKind kind);

    /// <summary>Sets the session's statement timeout and subscribes to server notices.</summary>
    protected abstract Task ConfigureSessionAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken);

    /// <summary>Returns the path of the CA file that validates the server's certificate, or null to use the system's CAs.</summary>
    protected static string? GetCaFilePath(SqlStepRequest call) => call.Options.RootCertificate is not { } path ? null
        : path == SqlUrlOptions.SystemTrustStore ? null
        : File.Exists(path) ? path
        : throw new FileNotFoundException($"the CA file {path} is not accessible to the step");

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
