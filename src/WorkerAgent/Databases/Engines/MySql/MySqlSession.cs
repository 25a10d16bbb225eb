using System.Data.Common;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>A SQL session with a MySQL or MariaDB server.</summary>
internal sealed class MySqlSession(SqlStepRequest call, MySqlConnection? connection = null)
    : SqlSession(connection ?? new MySqlConnection(CreateSettings(call).ConnectionString), call.Engine)
{
    /// <summary>The number of digits that a <see cref="decimal"/> holds without rounding.</summary>
    private const int MaxDecimalDigits = 28;

    /// <summary>MariaDB's error code for a statement timeout.</summary>
    private const MySqlErrorCode StatementTimeout = (MySqlErrorCode)1969;

    private static readonly string[] RowCountFunctions = ["FOUND_ROWS", "ROW_COUNT"];

    /// <summary>
    /// Whether the driver has already fetched the last statement's warnings. It does not fetch them for a statement that returned rows.
    /// </summary>
    private bool _hasPrintedWarnings;

    /// <summary>Whether counts and values must be those that the mysql client gets.</summary>
    internal bool IsWrapped { get; init; }

    private MySqlConnection TypedConnection => (MySqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task BeginTransactionAsync(CancellationToken cancellationToken)
    {
        if (call.IsDryRun)
        {
            await using var setLockTimeouts = new MySqlCommand(
                "SET SESSION innodb_lock_wait_timeout = 2, SESSION lock_wait_timeout = 2", TypedConnection);
            await setLockTimeouts.ExecuteNonQueryAsync(cancellationToken);
        }

        await ExecuteAsync(call.IsReadOnly ? "START TRANSACTION READ ONLY" : "START TRANSACTION", cancellationToken);
        await ExecuteAsync($"SAVEPOINT {MySqlRollbackVerifier.StartSavepoint}", cancellationToken);
        HasTransaction = true;
    }

    /// <inheritdoc/>
    internal override Task CommitAsync(CancellationToken cancellationToken) => ExecuteAsync("COMMIT", cancellationToken);

    /// <inheritdoc/>
    internal override DbCommand CreateCommand(SqlStatement statement)
    {
        _hasPrintedWarnings = false;
#pragma warning disable CA2100 // The text is the runbook's own: a template in it is refused when the runbook is stored.
        var command = new MySqlCommand(MySqlParameterCasts.Add(statement, MaxDecimalDigits).Text, TypedConnection);
#pragma warning restore CA2100
        foreach (var (index, value) in statement.Values.Index())
            command.Parameters.Add(CreateParameter(value, statement.Types.ElementAtOrDefault(index)));
        return command;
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
    internal override async Task PrintWarningsAsync()
    {
        if (_hasPrintedWarnings || call.Statements.Any(s => RowCountFunctions.Any(name => s.Text.Contains(name, StringComparison.OrdinalIgnoreCase))))
            return;
        try
        {
            await using var command = new MySqlCommand("SHOW WARNINGS", TypedConnection);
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

    /// <inheritdoc/>
    internal override IClientFormat? CreateClientFormat(DbDataReader reader) =>
        IsWrapped ? new MySqlClientFormat(this, (MySqlDataReader)reader) : null;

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

    protected override async Task<SqlRollbackResult> VerifyRollbackAsync(DbException? serverError, CancellationToken cancellationToken) =>
        new(await new MySqlRollbackVerifier(this, Progress).TryRollBackAsync(serverError as MySqlException, cancellationToken));

    private static MySqlParameter CreateParameter(string text, InputType type) => type switch
    {
        InputType.String => new() { Value = text },
        // An omitted input is empty, which the server would read as 0 or false.
        _ when text.Length == 0 => new() { Value = DBNull.Value },
        InputType.Boolean when bool.TryParse(text, out var flag) => new() { Value = flag },
        _ when long.TryParse(text, CultureInfo.InvariantCulture, out var integer) => new() { Value = integer },
        _ when text.Length > MaxDecimalDigits => new() { Value = text },
        _ when decimal.TryParse(text, CultureInfo.InvariantCulture, out var exact) => new() { Value = exact },
        _ when double.TryParse(text, CultureInfo.InvariantCulture, out var approximate) => new() { Value = approximate },
        _ => new() { Value = text },
    };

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
