using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A connection to the database of a step, and what its kind of server says of statements that did not go well.</summary>
internal abstract class SqlSession(DbConnection connection) : IAsyncDisposable
{
    /// <summary>Time for the server to confirm that it ended a statement; the connection is given up after it.</summary>
    protected const int CancelSeconds = 5;
    private const string PasswordVariable = "DB_PASSWORD";
    private const string UserVariable = "DB_USER";

    protected DbConnection Connection => connection;

    internal bool IsOpen => connection.State == ConnectionState.Open;

    /// <summary>The account: that of the credential, else that in the address.</summary>
    protected static string User(SqlCall call) => Environment.GetEnvironmentVariable(UserVariable) ?? Uri.UnescapeDataString(call.Address.UserInfo);

    protected static string? Password => Environment.GetEnvironmentVariable(PasswordVariable)?.TrimEnd('\r', '\n');

    protected static string Database(SqlCall call) => Uri.UnescapeDataString(call.Address.AbsolutePath.TrimStart('/'));

    internal static SqlSession Of(SqlCall call) => call.IsPostgres ? new PostgresSession(call) : new MySqlSession(call);

    /// <summary>Connects.</summary>
    /// <param name="limit">After it the server ends a statement by itself, also when nobody is left who could ask for it.</param>
    internal async Task Open(TimeSpan? limit, CancellationToken cancellationToken)
    {
        await connection.OpenAsync(cancellationToken);
        await Prepare(limit, cancellationToken);
    }

    /// <summary>Begins a transaction, so that <see cref="Undo"/> can tell whether all of it was taken back.</summary>
    internal abstract Task<DbTransaction> Begin(CancellationToken cancellationToken);

    /// <summary>A statement with its bound values.</summary>
    internal abstract DbCommand Command(SqlStatement statement, DbTransaction? transaction);

    /// <summary>Takes the transaction back.</summary>
    /// <param name="ran">Its statements until then.</param>
    /// <param name="isCommitting">The server refused to commit it.</param>
    /// <returns>Whether nothing of it remains, by the server's own word; null when it does not tell.</returns>
    internal abstract Task<bool?> Undo(DbTransaction transaction, IEnumerable<SqlStatement> ran, bool isCommitting);

    /// <summary>Raises what only a COMMIT would.</summary>
    internal virtual Task Settle(DbTransaction transaction, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Takes back a transaction whose statements all went well; false when something of them stays.</summary>
    internal virtual async Task<bool> TakeBack(DbTransaction transaction, IEnumerable<SqlStatement> ran) =>
        await Undo(transaction, ran, isCommitting: false) == true;

    /// <summary>Whether the error is the server's own word that a statement was not carried out; otherwise its answer is missing.</summary>
    internal abstract bool IsAnswer(Exception error);

    /// <summary>Whether a connection pooler refused to begin a transaction, as PgBouncer does in statement mode.</summary>
    internal virtual bool IsTransactionUnsupported(Exception error) => false;

    /// <summary>Whether the server ended the statement because it took too long.</summary>
    internal abstract bool IsTimeout(Exception error);

    /// <summary>The error in the server's words.</summary>
    internal virtual string Words(Exception error) => error.Message;

    /// <summary>What the server says of the error beside it, a line for each.</summary>
    internal virtual IEnumerable<string> Details(Exception error, SqlStatement statement) => [];

    /// <summary>Prints what the server has to say of a statement that gave rows and was carried out, where it does not say so by itself.</summary>
    internal virtual Task SayWarnings(DbTransaction? transaction) => Task.CompletedTask;

    /// <summary>What kind of values a column of a result has.</summary>
    internal abstract ColumnKind Kind(DbDataReader reader, int column);

    /// <summary>A value that is not NULL, as the server writes it; a boolean is <c>True</c> or <c>False</c>.</summary>
    internal abstract string Text(DbDataReader reader, int column, ColumnKind kind);

    /// <summary>Sets up the session: its time limit, and what it says beside results.</summary>
    protected abstract Task Prepare(TimeSpan? limit, CancellationToken cancellationToken);

    /// <summary>The file with the authorities that may have signed the server's certificate; null: those that the system trusts.</summary>
    protected static string? AuthorityFile(SqlCall call) => call.Options.RootCertificate is not { } path ? null
        : path == SqlOptions.SystemAuthorities ? null
        : File.Exists(path) ? path
        : throw new FileNotFoundException($"the CA file {path} is not accessible to the step");

    /// <summary>Prints what the server says beside results, as it comes.</summary>
    protected static void Say(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            Console.Error.WriteLine(line);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
