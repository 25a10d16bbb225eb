using System.Collections.Frozen;
using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>A SQL session with a PostgreSQL server.</summary>
internal sealed class PostgresSession(SqlStepRequest call, NpgsqlConnection? connection = null)
    : SqlSession(connection ?? new NpgsqlConnection(CreateSettings(call).ConnectionString), call.Engine)
{
    /// <summary>
    /// Sent together with a session's last statement. PgBouncer closes a server connection that its client leaves in a transaction, so no
    /// setting, temporary table or advisory lock reaches the next client. A reset would also remove the pooler's own settings.
    /// </summary>
    internal const string HoldSql = "BEGIN";

    /// <summary>
    /// Lowers a session setting but never raises it. The setting is skipped when the backend PID differs from the announced one, which
    /// indicates a connection pooler where it would persist for the next client.
    /// </summary>
    private const string TightenSettingSql =
        "SELECT set_config(name, $1, false) FROM pg_settings WHERE name = $2 AND setting::int NOT BETWEEN 1 AND $1::int AND pg_backend_pid() = $3";

    private const string RowSecuritySql = """
        SELECT c.oid::regclass::text FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace,
            string_to_array($1, chr(10)) names
        WHERE CASE WHEN relrowsecurity AND (nspname || '.' || relname = ANY (names) OR (relname = ANY (names) AND pg_table_is_visible(c.oid)))
            THEN pg_catalog.row_security_active(c.oid) END
        ORDER BY 1 LIMIT 10
        """;

    private static readonly FrozenDictionary<TlsMode, SslMode> SslModes = new Dictionary<TlsMode, SslMode>
    {
        [TlsMode.Disable] = SslMode.Disable,
        [TlsMode.Allow] = SslMode.Allow,
        [TlsMode.Prefer] = SslMode.Prefer,
        [TlsMode.Require] = SslMode.Require,
        [TlsMode.VerifyCa] = SslMode.VerifyCA,
        [TlsMode.VerifyFull] = SslMode.VerifyFull,
    }.ToFrozenDictionary();

    /// <summary>The interval at which the server checks that the client is still connected while a statement runs.</summary>
    private const int ClientCheckIntervalMs = 2000;

    private const string ClientCheckSetting = "client_connection_check_interval";

    private const int DryRunLockTimeoutMs = 2000;

    /// <summary>The server functions that warn about a table that they skip. Their messages are translated, and have no code of their own.</summary>
    private static readonly string[] SkippingRoutines =
        ["vacuum_is_relation_owner", "vacuum_is_permitted_for_relation", "vacuum_rel", "analyze_rel", "cluster_is_permitted_for_relation"];

    private PostgresMaintenanceChecker? _maintenance;

    /// <summary>The indexes that were invalid before the current statement.</summary>
    private List<string> _invalidIndexes = [];

    /// <summary>The start time of a dry run's transaction, according to the server's clock.</summary>
    private string? _transactionStartTime;

    internal int SkippedTableCount { get; private set; }

    internal bool IsConcurrentStatement => _maintenance is { IsConcurrent: true };

    internal override bool ReportsCommitReliably => true;

    internal NpgsqlConnection TypedConnection => (NpgsqlConnection)Connection;

    /// <inheritdoc/>
    internal override async Task BeginTransactionAsync(CancellationToken cancellationToken)
    {
        // Use a short lock timeout so that a dry run and real workloads on the same rows do not block each other.
        if (call.IsDryRun)
            await TightenSettingAsync("lock_timeout", DryRunLockTimeoutMs, cancellationToken);
        await ExecuteAsync(call.IsReadOnly ? "BEGIN READ ONLY" : "BEGIN", cancellationToken);
        HasTransaction = true;
        _transactionStartTime = call.IsDryRun ? await QueryTransactionStartTimeAsync(cancellationToken) : null;
    }

    /// <inheritdoc/>
    internal override Task CommitAsync(CancellationToken cancellationToken) => ExecuteAndHoldAsync([new("COMMIT")], cancellationToken);

    /// <summary>Commits the session's settings, and runs a statement outside a transaction on the same server connection.</summary>
    internal Task ExecuteOutsideTransactionAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        HasTransaction = false;
        var command = new NpgsqlBatchCommand(statement.Text) { AppendErrorBarrier = true };
        command.Parameters.AddRange(CreateParameters(statement));
        return ExecuteAndHoldAsync([new("COMMIT"), command], cancellationToken);
    }

    /// <summary>Starts a <c>COPY ... TO STDOUT</c>, and returns the bytes as the server sends them.</summary>
    internal async Task<Stream> BeginExportAsync(string statement, bool isBinary, CancellationToken cancellationToken) => isBinary
        ? await TypedConnection.BeginRawBinaryCopyAsync(statement, cancellationToken)
        : (await TypedConnection.BeginTextExportAsync(statement, cancellationToken)).BaseStream;

    /// <inheritdoc/>
    internal override async Task DiscardSettingsAsync(CancellationToken cancellationToken)
    {
        if (HasTransaction || !IsOpen || !call.Statements.Any(statement => PostgresStatementRules.ChangesSession(statement.Text)))
            return;
        try
        {
            // PgBouncer reuses the most recent server connection first.
            await ExecuteAsync(HoldSql, cancellationToken);
        }
        catch (Exception error) when (error is NpgsqlException or OperationCanceledException)
        {
            // A pooler's admin console and statement mode reject transactions.
        }
    }

    internal static string FormatRowSecurityWarning(IEnumerable<string> tables) =>
        $"Warning: row-level security may hide rows of {string.Join(", ", tables)} from this user.";

    /// <inheritdoc/>
    internal override async Task PrintRowSecurityWarningAsync(CancellationToken cancellationToken)
    {
        var names = call.Statements.Select(statement => statement.Text)
            .Where(text => SqlStatementAnalyzer.ListWords(text, PostgresEngine.Instance).Any(word => word is "from" or "update" or "merge" or "table"))
            .SelectMany(text => SqlStatementAnalyzer.ListNames(text, PostgresEngine.Instance)).ToList();
        try
        {
            if (names.Count > 0 && await QueryAsync(new(RowSecuritySql, [string.Join('\n', names)]), cancellationToken) is [_, ..] tables)
                WriteNotice(FormatRowSecurityWarning(tables));
        }
        catch (PostgresException error) when (IsOpen && !IsTimeout(error))
        {
            // Servers that only speak PostgreSQL's protocol lack its catalogs.
        }
    }

    /// <inheritdoc/>
    internal override async Task StartStatementAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        _maintenance = new(this, statement.Text);
        _invalidIndexes = IsConcurrentStatement ? await _maintenance.ListInvalidIndexesAsync(cancellationToken) : [];
        await base.StartStatementAsync(statement, cancellationToken);
    }

    /// <inheritdoc/>
    internal override Task<string?> CompleteStatementAsync(CancellationToken cancellationToken)
    {
        Progress.CompleteStatement();
        return _maintenance!.FindSkippedWorkAsync(cancellationToken);
    }

    /// <inheritdoc/>
    internal override async Task CheckDeferredConstraintsAsync(CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SET CONSTRAINTS ALL IMMEDIATE", TypedConnection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>
    /// Rolls back the transaction. Returns false if a procedure or script already ended it, which is detected by a changed transaction
    /// start time.
    /// </summary>
    internal override async Task<bool> TryRollBackDryRunAsync()
    {
        if (await QueryTransactionStartTimeAsync(CancellationToken.None) != _transactionStartTime)
            return false;
        await ExecuteAsync("ROLLBACK", CancellationToken.None);
        return true;
    }

    private async Task<string?> QueryTransactionStartTimeAsync(CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT extract(epoch FROM transaction_timestamp())::text", TypedConnection);
        return (string?)await command.ExecuteScalarAsync(cancellationToken);
    }

    /// <inheritdoc/>
    internal override DbCommand CreateCommand(SqlStatement statement)
    {
#pragma warning disable CA2100 // The text is the runbook's own: a template in it is refused when the runbook is stored.
        var command = new NpgsqlCommand(statement.Text, TypedConnection) { AllResultTypesAreUnknown = true };
#pragma warning restore CA2100
        command.Parameters.AddRange(CreateParameters(statement));
        return command;
    }

    /// <summary>The parameters are untyped, so that the server infers each type from the statement.</summary>
    private static NpgsqlParameter[] CreateParameters(SqlStatement statement) =>
        [.. statement.Values.Select(value => new NpgsqlParameter { Value = value, NpgsqlDbType = NpgsqlDbType.Unknown })];

    /// <inheritdoc/>
    internal override bool IsServerError(Exception error) => error is PostgresException;

    /// <inheritdoc/>
    internal override bool IsTransactionUnsupported(Exception error) =>
        error is PostgresException { SqlState: PostgresErrorCodes.ProtocolViolation } refusal
        && refusal.MessageText.Contains("statement pooling", StringComparison.Ordinal);

    /// <inheritdoc/>
    internal override bool IsTimeout(Exception error) => error is PostgresException { SqlState: PostgresErrorCodes.QueryCanceled };

    /// <inheritdoc/>
    internal override ColumnKind GetColumnKind(DbDataReader reader, int column) => FindColumnKind(reader, column);

    internal static ColumnKind FindColumnKind(DbDataReader reader, int column) => reader.GetDataTypeName(column).Split('(')[0] switch
    {
        "smallint" or "integer" or "bigint" or "numeric" or "real" or "double precision" or "oid" or "xid" or "xid8" or "cid" => ColumnKind.Number,
        "boolean" => ColumnKind.Boolean,
        "bytea" => ColumnKind.Binary,
        _ => ColumnKind.Text,
    };

    /// <inheritdoc/>
    internal override string FormatValue(DbDataReader reader, int column, ColumnKind kind)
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
    internal override IEnumerable<string> GetErrorDetails(Exception error, SqlStatement statement) =>
        error is not PostgresException serverError ? [] :
    [
        .. FormatErrorPosition(serverError.BatchCommand?.CommandText ?? statement.Text, serverError.Position),
        .. FormatMessageFields(
            ("DETAIL", serverError.Detail), ("HINT", serverError.Hint), ("QUERY", serverError.InternalQuery), ("CONTEXT", serverError.Where)),
    ];

    /// <inheritdoc/>
    internal override string GetErrorMessage(Exception error) => (error as PostgresException)?.MessageText ?? base.GetErrorMessage(error);

    protected override async Task ConfigureSessionAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken)
    {
        TypedConnection.Notice += (_, args) => HandleNotice(args.Notice);
        // Use ISO dates, because day and month are ambiguous in other styles.
        if (TypedConnection.PostgresParameters.TryGetValue("DateStyle", out var style) && !style.StartsWith("ISO", StringComparison.Ordinal))
        {
            await using var command = new NpgsqlCommand("SET DateStyle = ISO", TypedConnection);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }

        if (statementTimeout is not { } timeout)
            return;
        await TightenSettingAsync("statement_timeout", (int)Math.Min(timeout.TotalMilliseconds, int.MaxValue), cancellationToken);
        await TightenSettingAsync(ClientCheckSetting, ClientCheckIntervalMs, cancellationToken);
    }

    /// <summary>Sends no ROLLBACK, because closing the session has the same effect.</summary>
    protected override async Task<SqlRollbackResult> VerifyRollbackAsync(DbException? serverError, CancellationToken cancellationToken)
    {
        if (Progress.PossiblyCompleted.Any(kind => kind is SqlStatementKind.End or SqlStatementKind.Immediate))
            return new(IsComplete: false);
        if (HasTransaction || Progress.Sent[0] == SqlStatementKind.Begin)
            return new(IsComplete: true);
        // Without a context, the error did not come from inside a procedure.
        var isRejected = serverError is PostgresException
        {
            SqlState: ['4', '2', ..] or ['3', 'D' or 'F', ..] or PostgresErrorCodes.ObjectInUse,
            Where: null,
        };
        var mayHaveCommitted = Progress.Completed.Any() || (Progress.Sent.Contains(SqlStatementKind.Compound) && !isRejected);
        if (!IsConcurrentStatement)
            return new(IsComplete: !mayHaveCommitted);
        if (!_maintenance!.ChangesIndex)
            return new(IsComplete: !mayHaveCommitted && isRejected);
        var invalid = await _maintenance.ListInvalidIndexesAsync(cancellationToken);
        var advice = invalid.Count == 0 ? null : PostgresMaintenanceChecker.DescribeInvalidIndexes(invalid);
        return new(IsComplete: !mayHaveCommitted && invalid.TrueForAll(_invalidIndexes.Contains), advice);
    }

    private async Task ExecuteAndHoldAsync(NpgsqlBatchCommand[] commands, CancellationToken cancellationToken)
    {
        var hold = new NpgsqlBatchCommand(HoldSql);
        await using var batch = new NpgsqlBatch(TypedConnection);
        foreach (var command in commands.Append(hold))
            batch.BatchCommands.Add(command);
        try
        {
            await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
            do
            {
                // Only a procedure with output parameters returns a row.
                while (await reader.ReadAsync(cancellationToken))
                    PrintNotices(Enumerable.Range(0, reader.FieldCount).Select(column => $"{reader.GetName(column)}:  {FormatOutput(reader, column)}"));
            }
            while (await reader.NextResultAsync(cancellationToken));
        }
        catch (Exception error) when (FindServerError(error)?.BatchCommand == hold)
        {
            // A cancellation arrived after the work was committed.
        }
    }

    private static string? FormatOutput(NpgsqlDataReader reader, int column)
    {
        try
        {
            return reader.IsDBNull(column) ? "NULL" : Convert.ToString(reader.GetValue(column), CultureInfo.InvariantCulture);
        }
        catch (Exception error) when (error is InvalidCastException or NotSupportedException or OverflowException)
        {
            return "(a value that Cavra cannot show)";
        }
    }

    private void HandleNotice(PostgresNotice notice)
    {
        if (notice.SqlState == PostgresErrorCodes.Warning && SkippingRoutines.Contains(notice.Routine))
            SkippedTableCount++;
        PrintNotices(FormatMessageFields((notice.Severity, notice.MessageText), ("DETAIL", notice.Detail), ("HINT", notice.Hint)));
    }

    /// <summary>Lowers a timeout or interval setting for the session. A server that rejects the setting can still run the step.</summary>
    private async Task TightenSettingAsync(string name, int milliseconds, CancellationToken cancellationToken)
    {
        try
        {
            await SendSettingAsync(TypedConnection, name, milliseconds, cancellationToken);
        }
        catch (PostgresException error)
        {
            WarnAboutRejectedSetting(name, error.MessageText);
        }
    }

    /// <summary>
    /// Makes the server stop a statement when its connection closes. The driver sends one cancel request and then disconnects, and the server
    /// discards a request that arrives between two protocol messages.
    /// </summary>
    internal static async Task EnableDisconnectCheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await SendSettingAsync(connection, ClientCheckSetting, ClientCheckIntervalMs, cancellationToken);
        }
        catch (PostgresException)
        {
            // Some platforms lack the check. The statement timeout still applies.
        }
    }

    private static async Task SendSettingAsync(NpgsqlConnection connection, string name, int milliseconds, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(TightenSettingSql, connection);
        command.Parameters.Add(new NpgsqlParameter { Value = milliseconds.ToString(CultureInfo.InvariantCulture) });
        command.Parameters.Add(new NpgsqlParameter { Value = name });
        command.Parameters.Add(new NpgsqlParameter { Value = connection.ProcessID });
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static IEnumerable<string> FormatMessageFields(params IEnumerable<(string Title, string? Text)> fields) =>
        fields.Where(line => !string.IsNullOrEmpty(line.Text)).Select(line => $"{line.Title}:  {line.Text}");

    /// <summary>
    /// Returns the statement line that the server's error refers to, followed by a line with a caret under the error position.
    /// </summary>
    /// <param name="position">The 1-based character position, or 0 if there is none.</param>
    private static IEnumerable<string> FormatErrorPosition(string text, int position)
    {
        if (position < 1 || position > text.Length + 1)
            return [];
        var before = text[..(position - 1)];
        var start = before.LastIndexOf('\n') + 1;
        var title = $"LINE {before.Count(c => c == '\n') + 1}: ";
        return [title + text[start..].Split('\n')[0].TrimEnd('\r'), new string(' ', title.Length + before.Length - start) + "^"];
    }

    internal static NpgsqlConnectionStringBuilder CreateSettings(SqlStepRequest call)
    {
        var database = GetDatabaseName(call);
        return new()
        {
            Host = call.DatabaseUrl.Host,
            Port = call.Port,
            Database = database.Length > 0 ? database : null,
            Username = GetUserName(call),
            Password = Password,
            SslMode = SslModes[call.Options.Tls],
            RootCertificate = GetCaFilePath(call),
            ChannelBinding = call.Options.RequiresChannelBinding switch
            {
                null => ChannelBinding.Prefer,
                true => ChannelBinding.Require,
                false => ChannelBinding.Disable,
            },
            Options = call.Options.ServerOptions,
            Timeout = call.Options.ConnectTimeoutSeconds,
            CommandTimeout = 0,
            CancellationTimeout = CancelTimeoutSeconds * 1000,
            Pooling = false,
            ApplicationName = call.Options.ApplicationName,
            IncludeErrorDetail = true,
        };
    }
}
