using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>Secret values, which must arrive unchanged whatever the session's mode.</summary>
public sealed partial class MySqlRowTests
{
    private const string Password = @"a\' OR 1 -- 中\\""?\";
    private const string Reference = ":'pw'/*:secret*/";

    private static readonly SqlSecretValues Secrets = new(new Dictionary<string, string> { ["pw"] = Password });

    [Theory]
    [MemberData(nameof(CrossEngines), "sql_mode = DEFAULT|True")]
    [MemberData(nameof(CrossEngines), "sql_mode = 'NO_BACKSLASH_ESCAPES'|True")]
    [MemberData(nameof(CrossEngines), "NAMES gbk|False")]
    public async Task Secret_AsAnAccountsPassword_IsQuotedForTheSessionOrNotSent(string engine, string setting, string isSent)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var database = await servers.CreateDatabaseAsync(engine, "") with { Writer = "app" };
        await using var session = await database.OpenWriterAsync(cancellation);
        await session.ExecuteAsync($"SET {setting}", cancellation);
        var statement = MySqlSecrets.Bind(new($"CREATE USER {database.Name} IDENTIFIED BY {Reference}", []), Secrets);

        var error = await Record.ExceptionAsync(
            async () => await session.QueryAsync(await MySqlSecrets.QuoteAsync(statement, Secrets, session, cancellation), cancellation));

        if (!bool.Parse(isSent))
        {
            error.ShouldBeOfType<SqlSecretException>();
            return;
        }

        error.ShouldBeNull();
        string[] client = ["mariadb", "--no-defaults", "-N", "-S", database.Server.SocketPath, "-u", database.Name, "-e", "SELECT 7"];
        (await Testing.SetupProgramRunner.RunAsync("/", "env", [$"MYSQL_PWD={Password}", .. client])).Trim().ShouldBe("7");
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Secret_InARowChange_IsAParameter(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, Customers);
        var sql = $"UPDATE customers SET name = SHA2({Reference}, 256) WHERE id = 1; INSERT INTO customers VALUES (3, 3, {Reference})";
        await using var session = database.CreateSession();

        var saved = await session.RehearseAsync(MySqlDatabase.Parse(sql).ConvertAll(statement => MySqlSecrets.Bind(statement, Secrets)));

        var hash = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(Password)));
        saved.Changes.Select(change => change.Rows.Single().New![2]).ShouldBe([hash, Password]);
    }

    [Fact]
    public async Task Secret_ThatAColumnCannotHold_IsMaskedInTheServersMessage()
    {
        var database = await servers.CreateDatabaseAsync("mariadb", "CREATE TABLE logins (id int PRIMARY KEY, name text) CHARACTER SET latin1");
        var statement = MySqlSecrets.Bind(new($"INSERT INTO logins VALUES (1, {Reference})", []), Secrets);
        await using var session = database.CreateSession();

        var error = await Should.ThrowAsync<MySqlConnector.MySqlException>(session.RehearseAsync([statement]));

        error.Message.ShouldContain(@"\xE4");
        Secrets.MaskMessage(error.Message).ShouldStartWith("Incorrect string value: '***...' for column");
    }
}
