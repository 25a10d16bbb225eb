using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests the output of <c>connector: sql</c> steps: values of every type, and server notices and errors.</summary>
[Collection(nameof(SqlStepFixture))]
[Trait("Tier", "Slow")]
public sealed class SqlResultTests(SqlStepFixture sql)
{
    private const string RootCertParameter = "sslrootcert=/run/cavra/credentials/authority";

    /// <summary>Each entry has a SQL expression, its expected table output and its expected JSON output.</summary>
    private static readonly (string Value, string Table, string Json)[] PostgresValues =
    [
        ("pg_sleep(0)", "", "\"\""),
        ("age(timestamp '2026-03-01', timestamp '2026-01-01')", "2 mons", "\"2 mons\""),
        ("'NaN'::numeric", "NaN", "\"NaN\""),
        ("12.50", "12.50", "12.50"),
        ("9223372036854775807", "9223372036854775807", "9223372036854775807"),
        ("12345678901234567890123456789.5", "12345678901234567890123456789.5", "\"12345678901234567890123456789.5\""),
        ("1e20::float8", "1e+20", "1e+20"),
        ("'-infinity'::float8", "-Infinity", "\"-Infinity\""),
        ("ARRAY[1, NULL, 3]", "{1,NULL,3}", "\"{1,NULL,3}\""),
        ("ARRAY[[1, 2], [3, 4]]", "{{1,2},{3,4}}", "\"{{1,2},{3,4}}\""),
        ("ROW(1, 'a b', NULL)", "(1,\"a b\",)", "\"(1,\\\"a b\\\",)\""),
        ("'pg_class'::regclass", "pg_class", "\"pg_class\""),
        ("date '2024-02-03'", "2024-02-03", "\"2024-02-03\""),
        ("time '13:45:12'", "13:45:12", "\"13:45:12\""),
        ("timetz '13:45:12+02'", "13:45:12+02", "\"13:45:12+02\""),
        ("timestamp '2024-02-03 13:45:12.5'", "2024-02-03 13:45:12.5", "\"2024-02-03 13:45:12.5\""),
        ("timestamptz 'infinity'", "infinity", "\"infinity\""),
        ("date '-infinity'", "-infinity", "\"-infinity\""),
        ("'\\xdead'::bytea", "dead", "\"dead\""),
        ("B'101'", "101", "\"101\""),
        ("true", "True", "true"),
        ("NULL::int", "", "null"),
        ("'{\"a\": 1}'::jsonb", "{\"a\": 1}", "\"{\\\"a\\\": 1}\""),
    ];

    private static readonly (string Value, string Table, string Json)[] MariaDbValues =
    [
        ("CAST('0000-00-00' AS DATE)", "0000-00-00", "\"0000-00-00\""),
        ("d", "2024-00-15", "\"2024-00-15\""),
        ("t", "2024-02-03 13:45:12.5", "\"2024-02-03 13:45:12.5\""),
        ("CAST('-101:02:03.25' AS TIME(2))", "-101:02:03.25", "\"-101:02:03.25\""),
        ("flag", "2", "2"),
        ("n", "1234567890123456789012345678901234567890.5", "\"1234567890123456789012345678901234567890.5\""),
        ("CAST(18446744073709551615 AS UNSIGNED)", "18446744073709551615", "18446744073709551615"),
        ("name", "not-a-uuid-but-as-long-as-one-is-here", "\"not-a-uuid-but-as-long-as-one-is-here\""),
        ("y", "2024", "2024"),
        ("x'dead'", "dead", "\"dead\""),
        ("NULL", "", "null"),
    ];

    [Fact]
    public async Task SqlStep_PostgresValues_UseServerFormatting() => await AssertFormattedValuesAsync(sql.PostgresUrl, PostgresValues, "");

    [MariaDbFact]
    public async Task SqlStep_MariaDbValues_UseServerFormatting()
    {
        await sql.MariaDb.ExecuteScalarAsync(
            "CREATE OR REPLACE TABLE types (d date, t datetime(3), flag tinyint(1), n decimal(65,1), name char(37), y year)");
        await sql.MariaDb.ExecuteScalarAsync(
            "SET STATEMENT sql_mode = '' FOR INSERT INTO types VALUES ('2024-00-15', '2024-02-03 13:45:12.5', 2, "
                + "1234567890123456789012345678901234567890.5, 'not-a-uuid-but-as-long-as-one-is-here', 2024)");

        await AssertFormattedValuesAsync(sql.MariaDbUrl, MariaDbValues, " FROM types");
    }

    [Fact]
    public async Task SqlStep_Postgres_PrintsNoticesErrorsAndAllResultSets()
    {
        await sql.ExecuteScalarAsync("CREATE TABLE unique_ones (id int PRIMARY KEY)");

        var result = await sql.RunStepAsync(
            sql.PostgresUrl,
            "DO $$ BEGIN RAISE WARNING 'partition 7 was skipped' USING DETAIL = 'it is empty', HINT = 'drop it'; END $$",
            ";",
            "SELECT 1 AS one; SELECT 2 AS two",
            ";",
            "INSERT INTO unique_ones VALUES (5), (5)"
        );

        result.Outcome.ShouldBe(StepOutcome.Failed);
        result.Output.ShouldBe("one\n1\n(1 row)\ntwo\n2\n(1 row)\n");
        result.Error.ShouldStartWith("WARNING:  partition 7 was skipped\nDETAIL:  it is empty\nHINT:  drop it\n");
        result.Error.ShouldContain("\"unique_ones_pkey\"; the previous 2 statements remain committed\nDETAIL:  Key (id)=(5) already exists.\n");
        var (_, _, _, _, error) = await sql.RunStepAsync(sql.PostgresUrl, "SELECT 1,\n  nothing FROM unique_ones");
        error.ShouldBe("column \"nothing\" does not exist\nLINE 2:   nothing FROM unique_ones\n          ^\n");
    }

    [MariaDbFact]
    public async Task SqlStep_MariaDb_SupportsWarningsVariablesAndResultSets()
    {
        await sql.MariaDb.ExecuteScalarAsync("CREATE OR REPLACE PROCEDURE two() BEGIN SELECT 1 AS one; SELECT 2 AS two; END");

        string[] statements = ["SET @found = 41", ";", "SELECT @found + ? AS found", "1", ";", "CALL two()", ";", "SELECT 1 / 0 AS none"];

        var result = await sql.RunStepAsync([sql.MariaDbUrl, .. statements]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Error);
        result.Output.ShouldBe("found\n42\n(1 row)\none\n1\n(1 row)\ntwo\n2\n(1 row)\nnone\n\n(1 row)\n");
        result.Error.ShouldContain("Warning 1365:  Division by 0");
    }

    [Fact]
    public async Task SqlStep_TlsRequiredButUnavailable_ReportsNotRun()
    {
        const string settings = "?application_name=night&connect_timeout=9&options=-c%20search_path%3Dpg_catalog";
        var plain = await sql.RunStepAsync(sql.PostgresUrl + settings, "SHOW application_name");
        plain.Output.ShouldContain("night");

        var result = await sql.RunStepAsync(sql.PostgresUrl + "?sslmode=require", "SELECT 1");

        result.Outcome.ShouldBe(StepOutcome.NotRun, result.Error);
        result.Output.ShouldBeEmpty();
    }

    [MariaDbFact]
    public async Task SqlStep_MariaDbVerifyFull_RequiresTrustedCertificate()
    {
        const string statement = "SHOW STATUS LIKE 'Ssl_cipher'";

        (await sql.RunStepAsync($"{sql.MariaDbUrl}?sslmode=verify-full&{RootCertParameter}", statement)).Output.ShouldContain("TLS");
        (await sql.RunStepAsync(sql.MariaDbUrl + "?sslmode=verify-full", statement)).Outcome.ShouldBe(StepOutcome.NotRun);
    }

    private async Task AssertFormattedValuesAsync(string address, (string Value, string Table, string Json)[] values, string fromClause)
    {
        var statements = values.SelectMany(v => new[] { ";", $"SELECT {v.Value} AS value{fromClause}" }).Skip(1).ToArray();

        var table = await sql.RunStepAsync([address, .. statements]);
        var json = await sql.RunStepAsync(["--json", address, .. statements]);

        table.Outcome.ShouldBe(StepOutcome.Succeeded, table.Error);
        table.Output.ShouldBe(string.Concat(values.Select(v => $"value\n{v.Table}\n(1 row)\n")));
        json.Output.ShouldBe(string.Concat(values.Select(v => $"[{{\"value\":{v.Json}}}]\n")));
    }
}
