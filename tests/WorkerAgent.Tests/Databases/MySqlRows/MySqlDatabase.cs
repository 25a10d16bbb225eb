using System.Diagnostics;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>A database in which Cavra may only read and write rows. Its owner is the oracle.</summary>
internal sealed record MySqlDatabase(MariaDbServer Server, string Name)
{
    public static List<SqlStatement> Parse(string sql) => [.. SqlScript.Parse(new() { Argv = [sql] }, MySqlEngine.Instance, out _)];

    /// <summary>The user that Cavra logs in as.</summary>
    public string Writer { get; init; } = "writer";

    public MySqlRowSession CreateSession(bool refusesUnseenCascades = false) =>
        new(OpenWriterAsync, TimeProvider.System, TestContext.Current.CancellationToken) { RefusesUnseenCascades = refusesUnseenCascades };

    public async Task<MySqlConnection> ConnectAsync()
    {
        var settings = new MySqlConnectionStringBuilder(Server.ConnectionString) { Database = Name, AllowUserVariables = true };
        var connection = new MySqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Runs a script, which can define triggers, with the command-line client, and returns its rows.</summary>
    public async Task<string> RunClientAsync(string script)
    {
        string[] arguments = ["--no-defaults", $"--socket={Server.SocketPath}", "--user=app", "--default-character-set=utf8mb4", "--silent", Name];
        using var client = Process.Start(new ProcessStartInfo("mariadb", arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var rows = client.StandardOutput.ReadToEndAsync();
        var errors = client.StandardError.ReadToEndAsync();
        await Record.ExceptionAsync(async () =>
        {
            await client.StandardInput.WriteAsync(script);
            client.StandardInput.Close();
        });
        await client.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(5));
        client.ExitCode.ShouldBe(0, await errors);
        return await rows;
    }

    public async Task<List<string[]>> QueryAsync(string sql)
    {
        await using var connection = await ConnectAsync();
        return await QueryAsync(connection, sql);
    }

    /// <summary>Returns a checksum of the stored bytes of each table.</summary>
    /// <param name="omitsGenerated">Whether to leave out what differs between two executions of a change.</param>
    /// <param name="change">SQL whose result to describe. It is rolled back.</param>
    public async Task<string> DescribeAsync(bool omitsGenerated = false, string change = "DO 1")
    {
        await using var connection = await ConnectAsync();
        var columns = await QueryAsync(connection, """
            SELECT table_name, REPLACE(column_name, '`', '``'), data_type,
                extra LIKE '%auto_inc%' OR extra LIKE '%on update%' OR IFNULL(column_default, '') LIKE 'current_%'
            FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
            WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE' ORDER BY table_name, ordinal_position
            """);
        var queries = columns.GroupBy(column => column[0]).Select(table =>
        {
            var values = table.Where(column => !omitsGenerated || column[3] == "0").Select(column => column[2] switch
            {
                "float" or "double" or "bit" => $"IFNULL(`{column[1]}` + 0e0, 'null')",
                _ => $"IFNULL(HEX(CAST(`{column[1]}` AS BINARY)), 'null')",
            });
            return $"SELECT '{table.Key}', COUNT(*), IFNULL(SUM(CRC32(CONCAT_WS(',', {string.Join(", ", values.Append("''"))}))), 0) FROM `{table.Key}`";
        });
        await QueryAsync(connection, $"BEGIN; {change}\n;");
        var sums = await QueryAsync(connection, string.Join(" UNION ALL ", queries));
        await QueryAsync(connection, "ROLLBACK");
        return string.Join('\n', sums.Select(row => string.Join(' ', row)));
    }

    /// <summary>Returns the state that the plain statements leave, and then takes them back, including the IDs that they used.</summary>
    public async Task<string> DescribePlainAsync(string sql)
    {
        var counters = await ListCountersAsync();
        var state = await DescribeAsync(omitsGenerated: true, sql);
        foreach (var reset in counters.Except(await ListCountersAsync()))
            await QueryAsync($"SET sql_mode = ''; {reset}");
        return state;
    }

    /// <summary>Returns each table's next ID, as the statement that sets it.</summary>
    public async Task<string[]> ListCountersAsync() =>
    [
        .. (await QueryAsync($"""
            {(Server.IsMySql ? "SET information_schema_stats_expiry = 0;" : "")}
            SELECT CONCAT('ALTER TABLE `', table_name, '` AUTO_INCREMENT = ', auto_increment) FROM information_schema.tables
            WHERE table_schema = DATABASE() AND auto_increment IS NOT NULL ORDER BY 1
            """)).Select(row => row[0]),
    ];

    public static async Task<List<string[]>> QueryAsync(MySqlConnection connection, string sql)
    {
#pragma warning disable CA2100 // The SQL is the test's own.
        await using var command = new MySqlCommand(sql, connection);
#pragma warning restore CA2100
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string[]>();
        do
        {
            while (await reader.ReadAsync())
                rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(column => ToText(reader.GetValue(column)))]);
        }
        while (await reader.NextResultAsync());
        return rows;
    }

    private static string ToText(object value) =>
        value is byte[] bytes ? Encoding.UTF8.GetString(bytes) : Convert.ToString(value, CultureInfo.InvariantCulture)!;

    public async Task<MySqlSession> OpenWriterAsync(CancellationToken cancellationToken)
    {
        var settings = new MySqlConnectionStringBuilder(Server.ConnectionString)
        {
            UserID = Writer,
            Database = Name,
            UseAffectedRows = true,
            AllowUserVariables = true,
        };
        var request = new SqlStepRequest { DatabaseUrl = new("mysql://localhost/shop"), Options = new(), Statements = [] };
        var session = new MySqlSession(request, new(settings.ConnectionString)) { WriteNotice = _ => { } };
        await session.OpenAsync(null, cancellationToken);
        return session;
    }
}
