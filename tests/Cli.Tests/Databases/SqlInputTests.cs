using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.Cli.Tests.Databases;

public sealed class SqlInputTests
{
    [Theory]
    [InlineData(" -- note;", true, "Empty")]
    [InlineData("SELECT 1", true, "Incomplete")]
    [InlineData("SELECT ';", true, "Incomplete")]
    [InlineData("SELECT 1; /* ;", true, "Incomplete")]
    [InlineData("DO $$ BEGIN NULL;", true, "Incomplete")]
    [InlineData("DO $$ BEGIN NULL; END $$; -- note", true, "Complete")]
    [InlineData(@"\d orders", true, "Complete")]
    [InlineData(@"SELECT 1\G", false, "Complete")]
    [InlineData("SELECT 1 # ;", false, "Incomplete")]
    [InlineData("START TRANSACTION; DELETE FROM t;", false, "InTransaction")]
    [InlineData("BEGIN; SAVEPOINT a; ROLLBACK TO a;", true, "InTransaction")]
    [InlineData("BEGIN; DELETE FROM t; COMMIT;", true, "Complete")]
    [InlineData("BEGIN; DELETE FROM t; ROLLBACK;", true, "RolledBack")]
    [InlineData("BEGIN; SELECT 1; ROLLBACK;", true, "Complete")]
    [InlineData("DELETE FROM t; BEGIN; ROLLBACK;", true, "Complete")]
    public void GetState_TypedText_FollowsQuotesAndTransactions(string text, bool usesPostgres, string expected) =>
        SqlInputReader.GetState(text, usesPostgres ? PostgresEngine.Instance : MySqlEngine.Instance).ToString().ShouldBe(expected);

    [Theory]
    [InlineData(@"\l", true)]
    [InlineData("EXPLAIN DELETE FROM t;", true)]
    [InlineData("EXPLAIN ANALYZE DELETE FROM t;", false)]
    [InlineData("SELECT pg_cancel_backend(7);", false)]
    public void IsQuery_Statement_IsFalseForChanges(string text, bool expected) =>
        SqlInputReader.IsQuery(text, PostgresEngine.Instance).ShouldBe(expected);

    [Theory]
    [InlineData("DELETE FROM t\n\\l\nWHERE id = 1")]
    [InlineData(@"\d x'; DELETE FROM t")]
    [InlineData(@"\! ls")]
    public void Translate_UnknownOrMisplacedCommand_IsRefused(string text) =>
        Should.Throw<CliFailureException>(() => SqlBackslashTranslator.Translate(text, PostgresEngine.Instance));

    [Theory]
    [InlineData("DELETE FROM a; DELETE FROM b; VACUUM a; VACUUM b", 3)]
    [InlineData("VACUUM a; SET search_path = old; DELETE FROM a", 1)]
    [InlineData("SET LOCAL search_path = old; VACUUM a; DELETE FROM a", 1)]
    [InlineData("SET lock_timeout = 1; VACUUM a", 1)]
    [InlineData("ALTER TYPE mood ADD VALUE 'ok' AFTER 'sad'; UPDATE a SET m = 'ok'", 2)]
    [InlineData("ALTER TYPE mood ADD VALUE 'ok' AFTER 'sad'; UPDATE a SET m = 'sad'", 1)]
    [InlineData("BEGIN; DELETE FROM a; VACUUM a; COMMIT", 1)]
    public void SplitIntoSteps_Script_KeepsSessionsTogether(string text, int count) =>
        PostgresEngine.Instance.Prompt.SplitIntoSteps(text).Count.ShouldBe(count);

    [Fact]
    public void SplitIntoSteps_SettingsAtTheStart_PrecedeEachStep() =>
        PostgresEngine.Instance.Prompt.SplitIntoSteps("SET search_path = old; VACUUM a; DELETE FROM a")
            .ShouldBe(["SET search_path = old;\nVACUUM a;", "SET search_path = old;\nDELETE FROM a;"]);

    [Fact]
    public void SessionSettings_UntilReset_PrecedeLaterSql()
    {
        var settings = new SqlSessionSettings(PostgresEngine.Instance);

        settings.TryAdd("SET search_path = a; SET search_path TO b;").ShouldBeTrue();
        settings.TryAdd("SET jit = off; SELECT 1;").ShouldBeFalse();

        settings.Apply("BEGIN; DELETE FROM t; COMMIT;").ShouldBe("SET search_path TO b;\nDELETE FROM t;");
        settings.TryAdd("RESET search_path;").ShouldBeTrue();
        settings.Apply("TABLE t").ShouldBe("TABLE t");
        new SqlSessionSettings(MySqlEngine.Instance).TryAdd("SET GLOBAL read_only = 1;").ShouldBeFalse();
    }
}
