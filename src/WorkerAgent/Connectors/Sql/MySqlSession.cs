using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>A SQL session with a MySQL or MariaDB server.</summary>
internal sealed class MySqlSession(SqlStepRequest call, MySqlConnection? connection = null)
    : SqlSession(connection ?? new MySqlConnection(CreateSettings(call).ConnectionString))
{
    /// <summary>
    /// A savepoint set at the start of the transaction. It disappears on any commit, so it reveals the implicit commits that many
    /// statements perform.
    /// </summary>
    private const string StartSavepoint = "cavra_begin";

    /// <summary>MariaDB's error code for a statement timeout.</summary>
    private const MySqlErrorCode StatementTimeout = (MySqlErrorCode)1969;

    private static readonly string[] RowCountFunctions = ["FOUND_ROWS", "ROW_COUNT"];

    /// <summary>
    /// Whether the driver has already fetched the last statement's warnings. It does not fetch them for a statement that returned rows.
    /// </summary>
    private bool _hasPrintedWarnings;

    private MySqlConnection TypedConnection => (MySqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task<DbTransaction> BeginTransactionAsync(CancellationToken cancellationToken)
    {
        if (call.IsDryRun)
        {
            await using var setLockTimeouts = new MySqlCommand(
                "SET SESSION innodb_lock_wait_timeout = 2, SESSION lock_wait_timeout = 2", TypedConnection);
            await setLockTimeouts.ExecuteNonQueryAsync(cancellationToken);
        }

        var transaction = call.IsReadOnly
            ? await TypedConnection.BeginTransactionAsync(IsolationLevel.Unspecified, isReadOnly: true, cancellationToken)
            : await TypedConnection.BeginTransactionAsync(cancellationToken);
        await transaction.SaveAsync(StartSavepoint, cancellationToken);
        return transaction;
    }

    /// <inheritdoc/>
    internal override DbCommand CreateCommand(SqlStatement statement, DbTransaction? transaction)
    {
        _hasPrintedWarnings = false;
#pragma warning disable CA2100 // The text is the runbook's own: a template in it is refused when the runbook is stored.
        var command = new MySqlCommand(statement.Text, TypedConnection, (MySqlTransaction?)transaction);
#pragma warning restore CA2100
        foreach (var value in statement.Values)
            command.Parameters.Add(new MySqlParameter { Value = value });
        return command;
    }

    /// <summary>
    /// Rolls back and reports whether the rollback was complete. DDL statements commit implicitly and some tables are not transactional;
    /// the savepoint and the server's warnings reveal both cases.
    /// </summary>
    internal override async Task<bool?> RollBackTransactionAsync(DbTransaction transaction, IEnumerable<SqlStatement> executed, bool isCommitting)
    {
        if (isCommitting)
            return null;
        try
        {
            await transaction.RollbackAsync(StartSavepoint, CancellationToken.None);
            await using var command = new MySqlCommand("SHOW WARNINGS", TypedConnection, (MySqlTransaction)transaction);
            await using var warnings = await command.ExecuteReaderAsync(CancellationToken.None);
            // The warning list also contains the failed statement's warnings, so check every entry.
            while (await warnings.ReadAsync(CancellationToken.None))
                if (warnings.GetInt32("Code") == (int)MySqlErrorCode.WarningNotCompleteRollback)
                    return false;
            return true;
        }
        catch (MySqlException error) when (IsServerError(error))
        {
            return false;
        }
        finally
        {
            await transaction.RollbackAsync(CancellationToken.None);
        }
    }

    /// <inheritdoc/>
    internal override bool IsServerError(Exception error) => error is MySqlException { SqlState: not null };

    /// <inheritdoc/>
    internal override bool IsTimeout(Exception error) =>
        error is MySqlException { ErrorCode: StatementTimeout or MySqlErrorCode.QueryTimeout or MySqlErrorCode.QueryInterrupted };

    /// <summary>
    /// Prints the last statement's warnings. Skipped if any statement uses <c>FOUND_ROWS</c> or <c>ROW_COUNT</c>, because
    /// <c>SHOW WARNINGS</c> changes their results.
    /// </summary>
    internal override async Task PrintWarningsAsync(DbTransaction? transaction)
    {
        if (_hasPrintedWarnings || call.Statements.Any(s => RowCountFunctions.Any(name => s.Text.Contains(name, StringComparison.OrdinalIgnoreCase))))
            return;
        try
        {
            await using var command = new MySqlCommand("SHOW WARNINGS", TypedConnection, (MySqlTransaction?)transaction);
            await using var warnings = await command.ExecuteReaderAsync(CancellationToken.None);
            while (await warnings.ReadAsync(CancellationToken.None))
                PrintNotices([$"{warnings.GetString(0)} {warnings.GetInt32(1)}:  {warnings.GetString(2)}"]);
        }
        catch (MySqlException)
        {
            // The statement itself succeeded. The next operation detects any connection problem.
        }
    }

    /// <inheritdoc/>
    internal override ColumnKind GetColumnKind(DbDataReader reader, int column) => Type.GetTypeCode(reader.GetFieldType(column)) switch
    {
        TypeCode.SByte or TypeCode.Byte or TypeCode.Int16 or TypeCode.UInt16 or TypeCode.Int32 or TypeCode.UInt32 => ColumnKind.Number,
        TypeCode.Int64 or TypeCode.UInt64 or TypeCode.Single or TypeCode.Double or TypeCode.Decimal => ColumnKind.Number,
        _ => ColumnKind.Text,
    };

    /// <summary>
    /// Formats a value that the driver has parsed back into the server's text format, including values that .NET types cannot represent.
    /// </summary>
    internal override string FormatValue(DbDataReader reader, int column, ColumnKind kind)
    {
        var type = reader.GetDataTypeName(column);
        if (type == "DECIMAL")
            return ((MySqlDataReader)reader).GetMySqlDecimal(column).ToString();
        return reader.GetValue(column) switch
        {
            MySqlDateTime day when type == "DATE" => FormatInvariant($"{day.Year:0000}-{day.Month:00}-{day.Day:00}"),
            MySqlDateTime time => FormatInvariant($"{time.Year:0000}-{time.Month:00}-{time.Day:00} {time.Hour:00}:{time.Minute:00}:{time.Second:00}")
                + FormatFractionalSeconds(time.Microsecond),
            TimeSpan time => FormatInvariant($"{(time < TimeSpan.Zero ? "-" : "")}{(int)time.Duration().TotalHours:00}:{time.Duration():mm\\:ss}")
                + FormatFractionalSeconds((int)(time.Duration().Ticks / TimeSpan.TicksPerMicrosecond % 1_000_000)),
            byte[] bytes => Convert.ToHexStringLower(bytes),
            ReadOnlyMemory<float> vector => "[" + string.Join(",", vector.ToArray().Select(n => n.ToString(CultureInfo.InvariantCulture))) + "]",
            Array list => "[" + string.Join(",", list.Cast<IFormattable>().Select(item => item.ToString(null, CultureInfo.InvariantCulture))) + "]",
            IFormattable value => value.ToString(type == "YEAR" ? "0000" : null, CultureInfo.InvariantCulture),
            var other => other.ToString() ?? "",
        };
    }

    protected override async Task ConfigureSessionAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken)
    {
        TypedConnection.InfoMessage += (_, args) =>
        {
            _hasPrintedWarnings = true;
            PrintNotices(args.Errors.Select(error => $"{error.Level} {(int)error.ErrorCode}:  {error.Message}"));
        };
        if (statementTimeout is not { } timeout)
            return;
        // MySQL's timeout applies only to read statements, unlike MariaDB's.
        var isMariaDb = TypedConnection.ServerVersion.Contains("MariaDB", StringComparison.OrdinalIgnoreCase);
        var (name, value) = isMariaDb
            ? ("max_statement_time", Math.Ceiling(timeout.TotalSeconds))
            : ("max_execution_time", Math.Ceiling(timeout.TotalMilliseconds));
        var text = value.ToString("0", CultureInfo.InvariantCulture);
        try
        {
            // Apply the timeout only on a direct connection. Behind a pooling proxy, the setting would persist for the next client.
            var choice = $"IF(CONNECTION_ID() = {TypedConnection.ServerThread} AND (@@{name} = 0 OR @@{name} > {text}), {text}, @@{name})";
            // In MySQL, a choice between a signed and an unsigned number is a decimal, which its setting rejects.
            var setting = isMariaDb ? choice : $"CAST({choice} AS UNSIGNED)";
            await using var command = new MySqlCommand($"SET SESSION {name} = {setting}", TypedConnection);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (MySqlException error) when (IsServerError(error))
        {
            WarnAboutRejectedSetting(name, error.Message);
        }
    }

    private static string FormatInvariant(FormattableString text) => FormattableString.Invariant(text);

    private static string FormatFractionalSeconds(int microseconds) =>
        microseconds == 0 ? "" : "." + microseconds.ToString("000000", CultureInfo.InvariantCulture).TrimEnd('0');

    internal static MySqlConnectionStringBuilder CreateSettings(SqlStepRequest call) =>
        new()
        {
            Server = call.DatabaseUrl.Host,
            Port = (uint)call.Port,
            Database = GetDatabaseName(call),
            UserID = GetUserName(call),
            Password = Password ?? "",
            SslMode = call.Options.Tls switch
            {
                TlsMode.Disable => MySqlSslMode.Disabled,
                TlsMode.Allow or TlsMode.Prefer => MySqlSslMode.Preferred,
                TlsMode.Require => MySqlSslMode.Required,
                TlsMode.VerifyCa => MySqlSslMode.VerifyCA,
                _ => MySqlSslMode.VerifyFull,
            },
            SslCa = GetCaFilePath(call) ?? "",
            ConnectionTimeout = (uint)call.Options.ConnectTimeoutSeconds,
            DefaultCommandTimeout = 0,
            CancellationTimeout = CancelTimeoutSeconds,
            Pooling = false,
            ApplicationName = call.Options.ApplicationName,
            AllowUserVariables = true,
            AllowZeroDateTime = true,
            TreatTinyAsBoolean = false,
            GuidFormat = MySqlGuidFormat.None,
        };
}
