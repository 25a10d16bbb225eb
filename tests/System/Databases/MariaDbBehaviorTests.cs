using MySqlConnector;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests that SQL means what it means in <c>mariadb</c>, and that a rollback follows only a change that happened.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class MariaDbBehaviorTests(DatabaseInstallationFixture fixture) : IAsyncLifetime
{
    private const string Rollback = "UPDATE wallets SET balance = -1 WHERE id = 1";

    private SqlTarget _target = null!;

    public async ValueTask InitializeAsync()
    {
        _target = await SqlTarget.AddMariaDbAsync(fixture);
        await _target.QueryAsync("""
            CREATE OR REPLACE TABLE wallets (id int PRIMARY KEY, balance bigint, banned boolean);
            INSERT INTO wallets VALUES (1, 100, true), (2, 100, false);
            CREATE OR REPLACE TABLE journal (n int PRIMARY KEY) ENGINE=MyISAM
            """);
    }

    public ValueTask DisposeAsync()
    {
        _target?.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("ALTER TABLE wallets ADD banned int", "failed: not_run")]
    [InlineData("SET foreign_key_checks = 0; SELECT 1; CREATE UNIQUE INDEX one ON wallets (balance)", "failed: not_run")]
    [InlineData("UPDATE wallets SET balance = 0 WHERE id = 3", "failed: not_run")]
    [InlineData("ALTER TABLE wallets ADD phone int; ALTER TABLE wallets ADD banned int", "paused: failed")]
    [InlineData("INSERT INTO journal VALUES (1), (1)", "paused: failed")]
    [InlineData("DROP TABLE journal, missing", "paused: failed")]
    public async Task Step_Fails_SkipsItsRollbackOrPauses(string sql, string expected)
    {
        var run = await _target.RunStepAsync(sql, Rollback, "expect: {stdout_matches: ^1 row}");

        run.Summary.ShouldStartWith(expected);
        (await ReadBalancesAsync()).ShouldBe("100,100");
    }

    [Theory]
    [InlineData("", "failed: not_run")]
    [InlineData("INSERT INTO journal VALUES (1);", "paused: failed")]
    public async Task Transfer_LosesDeadlock_IsNotReversed(string prefix, string expected)
    {
        await using var application = new MySqlConnection((await fixture.GetMariaDbAsync()).ConnectionString);
        await application.OpenAsync();
        // The server rolls back the smaller transaction, and prefers one that has changed only transactional tables.
        await using var command = new MySqlCommand("""
            BEGIN; INSERT INTO journal VALUES (9); INSERT INTO wallets (id) SELECT seq FROM seq_10_to_200; UPDATE wallets SET banned = NULL WHERE id = 2
            """, application);
        await command.ExecuteNonQueryAsync();
        var running = _target.RunStepAsync(prefix + "UPDATE wallets SET balance = 70 WHERE id = 1; UPDATE wallets SET balance = 130 WHERE id = 2", Rollback);
        await DatabaseInstallationFixture.Poller.UntilAsync(async () =>
            await _target.QueryAsync("SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'UPDATE%130%'") == "1");

        command.CommandText = "UPDATE wallets SET banned = NULL WHERE id = 1; COMMIT";
        await command.ExecuteNonQueryAsync();

        (await running).Summary.ShouldMatch($"^{expected}.*conflict");
        (await ReadBalancesAsync()).ShouldBe("100,100");
    }

    [Theory]
    [InlineData("sql: 'UPDATE wallets SET balance = {{inputs.big}} + {{inputs.rate}} * 10 WHERE id IN ({{inputs.ids}}) AND banned IN ({{inputs.flag}}, {{inputs.omitted}})'")]
    [InlineData("connector: sql, command: ['URL', 'UPDATE wallets SET balance = ? + ? * 10 WHERE id IN (?, ?) AND banned IN (?, ?)', '{{inputs.big}}', '{{inputs.rate}}', '{{inputs.ids}}', '{{inputs.flag}}', '{{inputs.omitted}}']")]
    public async Task Inputs_WithDeclaredTypes_ActLikeLiterals(string step)
    {
        var run = await _target.RunAsync($$"""
            inputs:
              - {name: flag, type: boolean, default: true}
              - {name: omitted, type: boolean, required: false}
              - {name: big, type: integer, default: 1234567890123456788}
              - {name: rate, type: number, default: 0.1}
              - {name: ids, type: list, default: [1, 2], pattern: '[0-9]'}
            steps: [{name: Change, {{step.Replace("URL", _target.Url.Replace("//", "//app@"))}}}]
            """);

        run.Summary.ShouldStartWith("completed");
        (await ReadBalancesAsync()).ShouldBe("1234567890123456789,100");
    }

    [Theory]
    [InlineData("sql: 'UPDATE sums SET total = total + {{inputs.amount}}'")]
    [InlineData("connector: sql, command: ['URL', 'UPDATE sums SET total = total + ?', '{{inputs.amount}}']")]
    public async Task NumberInput_LongerThanADotNetDecimal_KeepsEveryDigit(string step)
    {
        await _target.QueryAsync("CREATE OR REPLACE TABLE sums (total decimal(38, 18)); INSERT INTO sums VALUES (1)");

        await _target.RunAsync($$"""
            inputs: [{name: amount, type: number, default: '1234567890.123456789012345678'}]
            steps: [{name: Change, {{step.Replace("URL", _target.Url.Replace("//", "//app@"))}}}]
            """);

        (await _target.QueryAsync("SELECT concat(total) FROM sums")).ShouldBe("1234567891.123456789012345678");
    }

    [Fact]
    public async Task Reads_InOneScript_ShareTheirSession()
    {
        await _target.QueryAsync("CREATE DATABASE archive; CREATE TABLE archive.wallets SELECT seq id FROM seq_1_to_5");

        (await _target.ReadCsvAsync("USE archive; SET @top = (SELECT max(id) FROM wallets); SELECT id FROM wallets WHERE id < @top; SELECT found_rows() n"))
            .ShouldBe("id\n1\n2\n3\n4\n\nn\n4\n");
        (await fixture.RunFailingAsync("sql", _target.Name, "SET @n = 7; SELECT * FROM seq_1_to_9000000000; SELECT @n kept", "--csv"))
            .ShouldContain("kept\n7\n");
    }

    private Task<string?> ReadBalancesAsync() => _target.QueryAsync("SELECT group_concat(balance ORDER BY id) FROM wallets");
}
