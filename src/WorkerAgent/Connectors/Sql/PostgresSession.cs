using System.Collections.Frozen;
using System.Data.Common;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A SQL session with a PostgreSQL server.</summary>
internal sealed partial class PostgresSession(SqlCall call) : SqlSession(Connect(call))
{
    /// <summary>
    /// Lowers a session setting but never raises it. The setting is skipped when the backend PID differs from the announced one, which
    /// indicates a connection pooler where it would persist for the next client.
    /// </summary>
    private const string Tighten =
        "SELECT set_config(name, $1, false) FROM pg_settings WHERE name = $2 AND setting::int NOT BETWEEN 1 AND $1::int AND pg_backend_pid() = $3";

    private static readonly FrozenDictionary<TlsMode, SslMode> Modes = new Dictionary<TlsMode, SslMode>
    {
        [TlsMode.Disable] = SslMode.Disable,
        [TlsMode.Allow] = SslMode.Allow,
        [TlsMode.Prefer] = SslMode.Prefer,
        [TlsMode.Require] = SslMode.Require,
        [TlsMode.VerifyCa] = SslMode.VerifyCA,
        [TlsMode.VerifyFull] = SslMode.VerifyFull,
    }.ToFrozenDictionary();

    /// <summary>The interval at which the server checks that the client is still connected while a statement runs.</summary>
    private const int LookForClientMs = 2000;

    private const int LockLimitMs = 2000;

    /// <summary>The start time of a dry run's transaction, according to the server's clock.</summary>
    private string? _begun;

    private NpgsqlConnection Server => (NpgsqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task<DbTransaction> Begin(CancellationToken cancellationToken)
    {
        // Use a short lock timeout so that a dry run and real workloads on the same rows do not block each other.
        if (call.IsDry)
            await Set("lock_timeout", LockLimitMs, cancellationToken);
        var transaction = await Server.BeginTransactionAsync(cancellationToken);
        if (call.IsReadOnly)
        {
            await using var command = new NpgsqlCommand("SET TRANSACTION READ ONLY", Server);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }

        _begun = call.IsDry ? await Time(cancellationToken) : null;
        return transaction;
    }

    /// <inheritdoc/>
    internal override async Task Settle(DbTransaction transaction, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SET CONSTRAINTS ALL IMMEDIATE", Server);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>
    /// Rolls back the transaction. Returns false if a procedure or script already ended it, which is detected by a changed transaction
    /// start time.
    /// </summary>
    internal override async Task<bool> TakeBack(DbTransaction transaction, IEnumerable<SqlStatement> ran)
    {
        if (await Time(CancellationToken.None) != _begun)
            return false;
        await transaction.RollbackAsync(CancellationToken.None);
        return true;
    }

    private async Task<string?> Time(CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT extract(epoch FROM transaction_timestamp())::text", Server);
        return (string?)await command.ExecuteScalarAsync(cancellationToken);
    }

    /// <inheritdoc/>
    internal override DbCommand Command(SqlStatement statement, DbTransaction? transaction)
    {
#pragma warning disable CA2100 // The text is the runbook's own: a template in it is refused when the runbook is stored.
        var command = new NpgsqlCommand(statement.Text, Server, (NpgsqlTransaction?)transaction) { AllResultTypesAreUnknown = true };
#pragma warning restore CA2100
        // Leave parameters untyped so that the server infers each type from the statement.
        foreach (var value in statement.Values)
            command.Parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = NpgsqlDbType.Unknown });
        return command;
    }

    /// <summary>Rolls back the transaction. PostgreSQL's rollback is complete unless a statement ended the transaction itself.</summary>
    internal override async Task<bool?> Undo(DbTransaction transaction, IEnumerable<SqlStatement> ran, bool isCommitting)
    {
        if (!isCommitting)
            await transaction.RollbackAsync(CancellationToken.None);
        return !ran.Any(statement => EndsTransaction().IsMatch(statement.Text));
    }

    /// <inheritdoc/>
    internal override bool IsAnswer(Exception error) => error is PostgresException;

    /// <inheritdoc/>
    internal override bool IsTransactionUnsupported(Exception error) =>
        error is PostgresException { SqlState: PostgresErrorCodes.ProtocolViolation } refusal
        && refusal.MessageText.Contains("statement pooling", StringComparison.Ordinal);

    /// <inheritdoc/>
    internal override bool IsTimeout(Exception error) => error is PostgresException { SqlState: PostgresErrorCodes.QueryCanceled };

    /// <inheritdoc/>
    internal override ColumnKind Kind(DbDataReader reader, int column) => reader.GetDataTypeName(column).Split('(')[0] switch
    {
        "smallint" or "integer" or "bigint" or "numeric" or "real" or "double precision" or "oid" or "xid" or "xid8" or "cid" => ColumnKind.Number,
        "boolean" => ColumnKind.Boolean,
        "bytea" => ColumnKind.Binary,
        _ => ColumnKind.Text,
    };

    /// <inheritdoc/>
    internal override string Text(DbDataReader reader, int column, ColumnKind kind)
    {
        var text = reader.GetString(column);
        return kind switch
        {
            ColumnKind.Boolean => text == "t" ? bool.TrueString : bool.FalseString,
            ColumnKind.Binary when text.StartsWith(@"\x", StringComparison.Ordinal) => text[2..],
            _ => text,
        };
    }

    /// <inheritdoc/>
    internal override IEnumerable<string> Details(Exception error, SqlStatement statement) => error is not PostgresException said ? [] :
    [
        .. Place(said.BatchCommand?.CommandText ?? statement.Text, said.Position),
        .. Lines(("DETAIL", said.Detail), ("HINT", said.Hint), ("QUERY", said.InternalQuery), ("CONTEXT", said.Where)),
    ];

    /// <inheritdoc/>
    internal override string Words(Exception error) => (error as PostgresException)?.MessageText ?? base.Words(error);

    protected override async Task Prepare(TimeSpan? limit, CancellationToken cancellationToken)
    {
        Server.Notice += (_, told) => Say(
            Lines((told.Notice.Severity, told.Notice.MessageText), ("DETAIL", told.Notice.Detail), ("HINT", told.Notice.Hint)));
        // Use ISO dates, because day and month are ambiguous in other styles.
        if (Server.PostgresParameters.TryGetValue("DateStyle", out var style) && !style.StartsWith("ISO", StringComparison.Ordinal))
        {
            await using var command = new NpgsqlCommand("SET DateStyle = ISO", Server);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }

        if (limit is not { } time)
            return;
        await Set("statement_timeout", (int)Math.Min(time.TotalMilliseconds, int.MaxValue), cancellationToken);
        await Set("client_connection_check_interval", LookForClientMs, cancellationToken);
    }

    /// <summary>
    /// Lowers a timeout or interval setting for the session. Errors are ignored, because the server may lack or reject the setting.
    /// </summary>
    private async Task Set(string name, int milliseconds, CancellationToken cancellationToken)
    {
        try
        {
            await using var command = new NpgsqlCommand(Tighten, Server);
            command.Parameters.Add(new NpgsqlParameter { Value = milliseconds.ToString(CultureInfo.InvariantCulture) });
            command.Parameters.Add(new NpgsqlParameter { Value = name });
            command.Parameters.Add(new NpgsqlParameter { Value = Server.ProcessID });
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException)
        {
        }
    }

    private static IEnumerable<string> Lines(params IEnumerable<(string Title, string? Text)> said) =>
        said.Where(line => !string.IsNullOrEmpty(line.Text)).Select(line => $"{line.Title}:  {line.Text}");

    /// <summary>
    /// Returns the statement line that the server's error refers to, followed by a line with a caret under the error position.
    /// </summary>
    /// <param name="position">The 1-based character position, or 0 if there is none.</param>
    private static IEnumerable<string> Place(string text, int position)
    {
        if (position < 1 || position > text.Length + 1)
            return [];
        var before = text[..(position - 1)];
        var start = before.LastIndexOf('\n') + 1;
        var title = $"LINE {before.Count(c => c == '\n') + 1}: ";
        return [title + text[start..].Split('\n')[0].TrimEnd('\r'), new string(' ', title.Length + before.Length - start) + "^"];
    }

    private static NpgsqlConnection Connect(SqlCall call)
    {
        var database = Database(call);
        return new NpgsqlConnection(new NpgsqlConnectionStringBuilder
        {
            Host = call.Address.Host,
            Port = call.Port,
            Database = database.Length > 0 ? database : null,
            Username = User(call),
            Password = Password,
            SslMode = Modes[call.Options.Tls],
            RootCertificate = AuthorityFile(call),
            ChannelBinding = call.Options.BindsChannel switch
            {
                null => ChannelBinding.Prefer,
                true => ChannelBinding.Require,
                false => ChannelBinding.Disable,
            },
            Options = call.Options.ServerOptions,
            Timeout = call.Options.ConnectSeconds,
            CommandTimeout = 0,
            CancellationTimeout = CancelSeconds * 1000,
            Pooling = false,
            ApplicationName = call.Options.ApplicationName,
            IncludeErrorDetail = true,
        }.ConnectionString);
    }

    [GeneratedRegex(@"(?:^|;|\*/|\n)[ \t\r]*(?:COMMIT|END|ROLLBACK|ABORT|PREPARE\s+TRANSACTION)\b", RegexOptions.IgnoreCase, 1000)]
    private static partial Regex EndsTransaction();
}
