using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Tests.Sql;

/// <summary>Tests the read-only subset of SQL. <c>SqlDifferentialTests</c> checks the subset against real servers.</summary>
public sealed class ReadOnlySqlTests
{
    [Theory]
    [InlineData("psql", "-c", "select pid, now() - query_start as age, left(query, 60) from pg_stat_activity a where a.state <> 'idle' order by 2 desc")]
    [InlineData("psql", "-c", "select extract(epoch from (now() - pg_last_xact_replay_timestamp()))::int -- lag")]
    [InlineData("psql", "-c", "with l as (select * from pg_locks where not granted) select count(*) filter (where pid = any(pg_blocking_pids(1))) from l")]
    [InlineData("psql", "-c", "explain (analyze, buffers) select * from t where seen > now() - interval '5 minutes' and a like 'x\\_%'")]
    [InlineData("psql", "-d", "host=db-1 dbname=shop sslmode=require", "-c", "show max_connections")]
    [InlineData("psql", "-c", "\\dt+ public.*")]
    [InlineData("psql", "-l")]
    [InlineData("mysql", "-e", "show replica status\\G")]
    [InlineData("mysql", "-e", "show global status where variable_name in ('Uptime'); show create table `a`.b")]
    [InlineData("mysql", "-e", "select @@version, round(sum(data_length) / 1024, 1) 'KB' from information_schema.tables group by table_schema")]
    [InlineData("sqlite3", "a.db", "pragma integrity_check", ".tables", "select * from pragma_table_info('t')")]
    public void IsReadOnly_DiagnosticQuery_ReturnsTrue(params string[] argv) => IsReadOnly(argv).ShouldBeTrue();

    [Theory]
    [InlineData("mysql", "-e", "select 1--1; drop database shop")]
    [InlineData("mysql", "-e", "select next value for orders")]
    [InlineData("mysql", "-e", "select orders.nextval")]
    [InlineData("mysql", "-e", "select * from t lock in share mode")]
    [InlineData("mysql", "-e", "select 1 -- x", "-e", "select '\n; set global a = 1; -- '")]
    [InlineData("mysql", "-e", "select f", "-e", "((select 1))")]
    [InlineData("mysql", "--init-command=do f()", "-e", "select 1")]
    [InlineData("psql", "-c", "select (pid).pg_terminate_backend from pg_stat_activity")]
    [InlineData("psql", "-c", "select u.pg_drop_replication_slot from current_user u")]
    [InlineData("psql", "-c", "select nextval --\n('orders')")]
    [InlineData("psql", "-c", "select 1 --\r, nextval('orders')")]
    [InlineData("psql", "-c", "select app.count(1)")]
    [InlineData("psql", "-d", "dbname=shop options=-csearch_path=x", "-c", "select 1")]
    [InlineData("psql", "-d", "postgresql://db-1/shop?%6fptions=x", "-c", "select 1")]
    [InlineData("sqlite3", "shop.db", ".'shell' 'touch' 'x' select")]
    [InlineData("sqlite3", "shop.db", "select * from main.\"pragma_optimize\"")]
    public void IsReadOnly_PossibleSideEffects_ReturnsFalse(params string[] argv) => IsReadOnly(argv).ShouldBeFalse();

    [Theory]
    [InlineData("mysql", "-e", "select 1--1; drop database shop")]
    [InlineData("mysql", "-e", "select 1 # '\n; drop schema shop")]
    [InlineData("mysql", "-e", "select 1 /*!99999 ' */; drop database shop; -- '")]
    [InlineData("mysql", "-e", "drop", "-e", "database shop")]
    [InlineData("mysql", "--init-command=create or replace database shop", "-e", "select 1")]
    [InlineData("psql", "--comm=drop database shop")]
    [InlineData("psql", "-Sc", "-- x\rdrop database shop")]
    [InlineData("psql", "-c", "select 1 as a$b$, '$b$ --'; drop database shop")]
    public void Evaluate_ObfuscatedDropDatabase_MatchesDenyRule(params string[] argv) =>
        PolicyEvaluator.Evaluate(new() { Profile = EnvironmentProfile.ProdStandard, Command = new() { Argv = [.. argv] } }, PolicyData.Default)
            .Rules.ShouldContain(rule => rule.Id == "sql.drop-database");

    [Fact]
    public void Compile_UnprovenQuery_RequiresApproval() =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, command: "[mysql, -e, 'select report(1)']"))
            .Gates.First(gate => gate.StepNumbers.Contains(2)).Automatic.ShouldBeFalse();

    [Fact]
    public void IsReadOnly_DeepNesting_ReturnsFalseWithoutStackOverflow() =>
        IsReadOnly(["psql", "-c", $"select {new string('(', 50_000)}1{new string(')', 50_000)}"]).ShouldBeFalse();

    [Theory]
    [InlineData("psql -c 'select 1'", @"psql -q -c '\set ON_ERROR_STOP on' -c 'BEGIN READ ONLY; select 1' -c ROLLBACK")]
    [InlineData("psql -d pgbouncer -c 'show pools'", "psql -d pgbouncer -c 'show pools'")]
    [InlineData("echo psql 'select 1'; psql \"-cselect 1\" -c '\\dt'", AdHocScript.Header + "echo psql 'select 1'; psql -q '-cBEGIN READ ONLY; select 1' -c ROLLBACK -c '\\dt'")]
    [InlineData("sh -c \"mysql -e 'select 1'\"", "sh -c 'mysql -e '\\''START TRANSACTION READ ONLY; select 1\n; ROLLBACK'\\'''")]
    [InlineData("mysql -e 'select 1;' -e 'select 2;'", "mysql -e 'START TRANSACTION READ ONLY; select 1;' -e 'select 2;\nROLLBACK'")]
    [InlineData("timeout 5 sqlite3 a.db 'select 1'", "timeout 5 sqlite3 -readonly a.db 'select 1'")]
    public void RestrictToReadOnly_SqlClientCall_AddsReadOnlyMode(string input, string expected) =>
        ReadOnlySqlClientRewriter.RestrictToReadOnly(AdHocRunbookBuilder.ToStepCommand(input)).ToString().ShouldBe(expected);

    [Theory]
    [InlineData("psql -c \"select n \\\n  from v\"")]
    [InlineData("mysql -e \"select n \\\n  from v\"")]
    [InlineData("#!/bin/bash\npsql -c $'select n\\nfrom v'")]
    [InlineData("\"ps\"ql -Atc sel'ect n'\\ from\\ v | head")]
    [InlineData("n=$(timeout 5 psql -Atc 'select n from v'); echo \"$n\"")]
    [InlineData("for host in a b; do psql -h \"$host\" -c 'select n from v' 2>&1; done")]
    public void IsReadOnly_AnyLayoutOfQuery_IsRestricted(string script)
    {
        var command = new StepCommand { Argv = [script], Shell = true };

        ReadOnlyStepAnalyzer.IsCommandReadOnly(command, PolicyData.Default).ShouldBeTrue();
        ReadOnlySqlClientRewriter.RestrictToReadOnly(command).Argv[0].ShouldMatch(@"READ ONLY; select n\s+from v[\s\S]*ROLLBACK");
    }

    [Fact]
    public void RestrictToReadOnly_ManySimilarQueries_RestrictsEach()
    {
        var script = string.Concat(Enumerable.Range(0, 60).Select(n => $"psql -c \"select 'check {n}'\"\n"));
        var command = new StepCommand { Argv = [script], Shell = true };

        ReadOnlySqlClientRewriter.RestrictToReadOnly(command).Argv[0].Split("BEGIN READ ONLY").Length.ShouldBe(61);
    }

    [Theory]
    [InlineData("opt=-c; psql -c 'select 1' $opt 'select n from v'")]
    [InlineData("sql='-eselect n from v'; mysql -e 'show tables;' \"$sql\"")]
    [InlineData("psql -F -c -c 'select n from v'")]
    public void IsReadOnly_CallCannotBeRestricted_IsNotReadOnlyAndNeverRunsAsOne(string script)
    {
        var command = new StepCommand { Argv = [script], Shell = true };

        ReadOnlyStepAnalyzer.IsCommandReadOnly(command, PolicyData.Default).ShouldBeFalse();
        ReadOnlySqlClientRewriter.RestrictToReadOnly(command).Argv[0].ShouldEndWith("Start a new run.' >&2; exit 1");
    }

    [Theory]
    [InlineData("[psql, -c, select 1]", "critical: false", true)]
    [InlineData("['postgresql://db-1/shop', select 1]", "connector: sql", true)]
    [InlineData("[psql, -c, vacuum]", "critical: false", false)]
    [InlineData("[df]", "critical: false", false)]
    [InlineData("[df]", "writable: [/srv]", true)]
    [InlineData("[touch, /srv/a]", "writable: [/srv]", false)]
    public void Compile_ReadOnlyStep_SetsEnforceReadOnly(string command, string field, bool isEnforced) =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: command, stepFields: field, rollback: false))
            .Steps[1].EnforceReadOnly.ShouldBe(isEnforced);

    [Fact]
    public void Compile_HttpGetWithMethodOverride_RequiresApproval() =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(
                EnvironmentProfile.DevFlex, command: "[GET, 'https://api-1/a', 'X-HTTP-Method-Override: DELETE']", stepFields: "connector: http", rollback: false))
            .Gates.First(gate => gate.StepNumbers.Contains(2)).Automatic.ShouldBeFalse();

    private static bool IsReadOnly(string[] argv) =>
        SqlClientAnalyzer.FindByProgram(argv[0])!.IsReadOnly([.. argv.Skip(1).Select(word => new ShellWord(word))]);
}
