using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A SQL session with a MySQL or MariaDB server.</summary>
internal sealed class MySqlSession(SqlCall call) : SqlSession(Connect(call))
{
    /// <summary>
    /// A savepoint set at the start of the transaction. It disappears on any commit, so it reveals the implicit commits that many
    /// statements perform.
    /// </summary>
    private const string Mark = "cavra_begin";

    /// <summary>MariaDB's error code for a statement timeout.</summary>
    private const MySqlErrorCode StatementTimeout = (MySqlErrorCode)1969;

    private static readonly string[] Counts = ["FOUND_ROWS", "ROW_COUNT"];

    /// <summary>
    /// Whether the driver has already fetched the last statement's warnings. It does not fetch them for a statement that returned rows.
    /// </summary>
    private bool _hasSaid;

    private MySqlConnection Server => (MySqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task<DbTransaction> Begin(CancellationToken cancellationToken)
    {
        if (call.IsDry)
        {
            await using var limits = new MySqlCommand("SET SESSION innodb_lock_wait_timeout = 2, SESSION lock_wait_timeout = 2", Server);
            await limits.ExecuteNonQueryAsync(cancellationToken);
        }

        var transaction = call.IsReadOnly
            ? await Server.BeginTransactionAsync(IsolationLevel.Unspecified, isReadOnly: true, cancellationToken)
            : await Server.BeginTransactionAsync(cancellationToken);
        await transaction.SaveAsync(Mark, cancellationToken);
        return transaction;
    }

    /// <inheritdoc/>
    internal override DbCommand Command(SqlStatement statement, DbTransaction? transaction)
    {
        _hasSaid = false;
#pragma warning disable CA2100 // The text is the runbook's own: a template in it is refused when the runbook is stored.
        var command = new MySqlCommand(statement.Text, Server, (MySqlTransaction?)transaction);
#pragma warning restore CA2100
        foreach (var value in statement.Values)
            command.Parameters.Add(new MySqlParameter { Value = value });
        return command;
    }

    /// <summary>
    /// Rolls back and reports whether the rollback was complete. DDL statements commit implicitly and some tables are not transactional;
    /// the savepoint and the server's warnings reveal both cases.
    /// </summary>
    internal override async Task<bool?> Undo(DbTransaction transaction, IEnumerable<SqlStatement> ran, bool isCommitting)
    {
        if (isCommitting)
            return null;
        try
        {
            await transaction.RollbackAsync(Mark, CancellationToken.None);
            await using var command = new MySqlCommand("SHOW WARNINGS", Server, (MySqlTransaction)transaction);
            await using var warnings = await command.ExecuteReaderAsync(CancellationToken.None);
            // The warning list also contains the failed statement's warnings, so check every entry.
            while (await warnings.ReadAsync(CancellationToken.None))
                if (warnings.GetInt32("Code") == (int)MySqlErrorCode.WarningNotCompleteRollback)
                    return false;
            return true;
        }
        catch (MySqlException error) when (IsAnswer(error))
        {
            return false;
        }
        finally
        {
            await transaction.RollbackAsync(CancellationToken.None);
        }
    }

    /// <inheritdoc/>
    internal override bool IsAnswer(Exception error) => error is MySqlException { SqlState: not null };

    /// <inheritdoc/>
    internal override bool IsTimeout(Exception error) =>
        error is MySqlException { ErrorCode: StatementTimeout or MySqlErrorCode.QueryTimeout or MySqlErrorCode.QueryInterrupted };

    /// <summary>
    /// Prints the last statement's warnings. Skipped if any statement uses <c>FOUND_ROWS</c> or <c>ROW_COUNT</c>, because
    /// <c>SHOW WARNINGS</c> changes their results.
    /// </summary>
    internal override async Task SayWarnings(DbTransaction? transaction)
    {
        if (_hasSaid || call.Statements.Any(s => Counts.Any(name => s.Text.Contains(name, StringComparison.OrdinalIgnoreCase))))
            return;
        try
        {
            await using var command = new MySqlCommand("SHOW WARNINGS", Server, (MySqlTransaction?)transaction);
            await using var warnings = await command.ExecuteReaderAsync(CancellationToken.None);
            while (await warnings.ReadAsync(CancellationToken.None))
                Say([$"{warnings.GetString(0)} {warnings.GetInt32(1)}:  {warnings.GetString(2)}"]);
        }
        catch (MySqlException)
        {
            // The statement itself succeeded. The next operation detects any connection problem.
        }
    }

    /// <inheritdoc/>
    internal override ColumnKind Kind(DbDataReader reader, int column) => Type.GetTypeCode(reader.GetFieldType(column)) switch
    {
        TypeCode.SByte or TypeCode.Byte or TypeCode.Int16 or TypeCode.UInt16 or TypeCode.Int32 or TypeCode.UInt32 => ColumnKind.Number,
        TypeCode.Int64 or TypeCode.UInt64 or TypeCode.Single or TypeCode.Double or TypeCode.Decimal => ColumnKind.Number,
        _ => ColumnKind.Text,
    };

    /// <summary>
    /// Formats a value that the driver has parsed back into the server's text format, including values that .NET types cannot represent.
    /// </summary>
    internal override string Text(DbDataReader reader, int column, ColumnKind kind)
    {
        var type = reader.GetDataTypeName(column);
        if (type == "DECIMAL")
            return ((MySqlDataReader)reader).GetMySqlDecimal(column).ToString();
        return reader.GetValue(column) switch
        {
            MySqlDateTime day when type == "DATE" => Invariant($"{day.Year:0000}-{day.Month:00}-{day.Day:00}"),
            MySqlDateTime time => Invariant($"{time.Year:0000}-{time.Month:00}-{time.Day:00} {time.Hour:00}:{time.Minute:00}:{time.Second:00}")
                + Fraction(time.Microsecond),
            TimeSpan time => Invariant($"{(time < TimeSpan.Zero ? "-" : "")}{(int)time.Duration().TotalHours:00}:{time.Duration():mm\\:ss}")
                + Fraction((int)(time.Duration().Ticks / TimeSpan.TicksPerMicrosecond % 1_000_000)),
            byte[] bytes => Convert.ToHexStringLower(bytes),
            Array list => "[" + string.Join(",", list.Cast<IFormattable>().Select(item => item.ToString(null, CultureInfo.InvariantCulture))) + "]",
            IFormattable value => value.ToString(type == "YEAR" ? "0000" : null, CultureInfo.InvariantCulture),
            var other => other.ToString() ?? "",
        };
    }

    protected override async Task Prepare(TimeSpan? limit, CancellationToken cancellationToken)
    {
        Server.InfoMessage += (_, told) =>
        {
            _hasSaid = true;
            Say(told.Errors.Select(error => $"{error.Level} {(int)error.ErrorCode}:  {error.Message}"));
        };
        if (limit is not { } time)
            return;
        // MySQL's timeout applies only to read statements, unlike MariaDB's.
        var (name, value) = Server.ServerVersion.Contains("MariaDB", StringComparison.OrdinalIgnoreCase)
            ? ("max_statement_time", Math.Ceiling(time.TotalSeconds))
            : ("max_execution_time", Math.Ceiling(time.TotalMilliseconds));
        var text = value.ToString("0", CultureInfo.InvariantCulture);
        try
        {
            // Apply the timeout only on a direct connection. Behind a pooling proxy, the setting would persist for the next client.
            await using var command = new MySqlCommand(
                $"SET SESSION {name} = IF(CONNECTION_ID() = {Server.ServerThread} AND (@@{name} = 0 OR @@{name} > {text}), {text}, @@{name})",
                Server
            );
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (MySqlException error) when (IsAnswer(error))
        {
            // If the server does not support the setting, continue without a server-side timeout.
        }
    }

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);

    private static string Fraction(int microseconds) =>
        microseconds == 0 ? "" : "." + microseconds.ToString("000000", CultureInfo.InvariantCulture).TrimEnd('0');

    private static MySqlConnection Connect(SqlCall call) =>
        new(new MySqlConnectionStringBuilder
        {
            Server = call.Address.Host,
            Port = (uint)call.Port,
            Database = Database(call),
            UserID = User(call),
            Password = Password ?? "",
            SslMode = call.Options.Tls switch
            {
                TlsMode.Disable => MySqlSslMode.Disabled,
                TlsMode.Allow or TlsMode.Prefer => MySqlSslMode.Preferred,
                TlsMode.Require => MySqlSslMode.Required,
                TlsMode.VerifyCa => MySqlSslMode.VerifyCA,
                _ => MySqlSslMode.VerifyFull,
            },
            SslCa = AuthorityFile(call) ?? "",
            ConnectionTimeout = (uint)call.Options.ConnectSeconds,
            DefaultCommandTimeout = 0,
            CancellationTimeout = CancelSeconds,
            Pooling = false,
            ApplicationName = call.Options.ApplicationName,
            AllowUserVariables = true,
            AllowZeroDateTime = true,
            TreatTinyAsBoolean = false,
            GuidFormat = MySqlGuidFormat.None,
        }.ConnectionString);
}
