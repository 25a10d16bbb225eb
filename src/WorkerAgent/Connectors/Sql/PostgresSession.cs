using System.Collections.Frozen;
using System.Data.Common;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A session with PostgreSQL.</summary>
internal sealed partial class PostgresSession(SqlCall call) : SqlSession(Connect(call))
{
    /// <summary>
    /// Settings of the session, never looser than they are. A pooler answers with another process than it announced: what is set there would stay for
    /// the next client, so it is left alone.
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

    /// <summary>How often the server looks whether its client is still there while a statement runs.</summary>
    private const int LookForClientMs = 2000;

    /// <summary>How long a dry run waits for a lock.</summary>
    private const int LockLimitMs = 2000;

    /// <summary>When the transaction of a dry run began, by the server's clock.</summary>
    private string? _begun;

    private NpgsqlConnection Server => (NpgsqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task<DbTransaction> Begin(CancellationToken cancellationToken)
    {
        // Whoever works with the rows must not wait for somebody who only looks, nor the other way round.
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

    /// <summary>A procedure or a script may have ended the transaction: then its time is another one.</summary>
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
        // Without a type the server takes the value for what the statement needs there.
        foreach (var value in statement.Values)
            command.Parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = NpgsqlDbType.Unknown });
        return command;
    }

    /// <summary>PostgreSQL takes back everything, unless a statement ended the transaction itself.</summary>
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
        // In another style a day and a month could be taken for each other.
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

    /// <summary>A server that lacks the setting, or refuses it, works without.</summary>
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

    /// <summary>The line of the statement that the server means, and a mark below the place.</summary>
    /// <param name="position">Counts characters from 1; 0: none.</param>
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
