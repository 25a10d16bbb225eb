using System.Text.RegularExpressions;
using Cavra.Actors.SystemTests.Wrap;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Compares dumps with those of the real programs, and restores them.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed partial class DumpTests(DatabaseInstallationFixture fixture) : IAsyncDisposable
{
    private const string People = "CREATE TABLE people (id int PRIMARY KEY, name text); INSERT INTO people VALUES (1, 'planted-name'), (2, NULL)";

    private string Folder => fixture.Installation.Data.Root;

    private string[] Superuser => ["-h", Path.GetDirectoryName(fixture.SocketPath)!, "-p", $"{new Uri(fixture.Url).Port}", "-U", "postgres"];

    public async ValueTask DisposeAsync() => await OpenInvestigations.CloseAllAsync(fixture.Installation);

    [Fact]
    public async Task PgDump_Typed_CanBeRestored_AndShowsNeitherRowsNorPassword()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);

        var run = await DownloadAsync(fixture, db.Name, $"{db.Name}.dump", "pg_dump", "-Fc", "-Ox");

        await fixture.QueryAsync($"CREATE DATABASE {db.Name}_copy");
        await SetupProgramRunner.RunAsync(Folder, "pg_restore", [.. Superuser, "-d", $"{db.Name}_copy", $"{db.Name}.dump"]);
        (await DumpNativelyAsync($"{db.Name}_copy")).ShouldBe(await DumpNativelyAsync(db.Name));
        var record = await fixture.RunAsync("run", "logs", $"{run}") + (await fixture.Client.GetSessionAsync(run)).ToJsonString();
        record.ShouldNotContain("planted-name");
        record.ShouldNotContain("correct-horse");
        await fixture.RunFailingAsync("run", "logs", $"{run}", "--as", "viewer");
        (await fixture.RunFailingAsync("do", db.Name, "pg_dump", "-h", "127.0.0.1", "-f", "x")).ShouldContain("option -h");
    }

    [Fact]
    public async Task PgDump_WhileItRuns_HasNoPasswordInItsArguments_AndAFailureSavesNothing()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);
        var server = new NpgsqlConnectionStringBuilder { Host = Superuser[1], Port = new Uri(fixture.Url).Port, Username = "postgres", Database = db.Name };
        await using var source = NpgsqlDataSource.Create(server);
        await using var blocker = await source.OpenConnectionAsync();
        await using var command = new NpgsqlCommand($"BEGIN; LOCK people; REVOKE SELECT ON people FROM {db.Name}r", blocker);
        await command.ExecuteNonQueryAsync();
        var run = await StartAsync(fixture, db.Name, "pg_dump", $"--exclude-table={db.Name}");
        await fixture.WaitForSessionsAsync(1, "wait_event_type = 'Lock'");

        var arguments = await SetupProgramRunner.RunAsync(Folder, "pgrep", "-af", $"exclude-table={db.Name}");
        command.CommandText = "COMMIT";
        await command.ExecuteNonQueryAsync();

        arguments.ShouldContain("pg_dump");
        arguments.ShouldNotContain("correct-horse");
        new SqlRun(await fixture.Client.WaitUntilSettledAsync(run)).State.ShouldBe("failed");
        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("permission denied");
        await fixture.RunFailingAsync("cp", "--run", $"{run}", "partial.dump");
    }

    [Fact]
    public async Task PgDump_ThatWouldFail_IsRefusedBeforeTheApproval()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync($"{People}; CREATE SCHEMA audit; CREATE TABLE audit.log (line text); CREATE SEQUENCE audit.ids");
        await db.AdministerAsync($"ALTER TABLE people ENABLE ROW LEVEL SECURITY; GRANT USAGE ON SCHEMA audit TO {db.Name}r");

        (await RefuseAsync()).ShouldMention("nobody was asked ... permission denied for table log ... --for dumps");
        (await RefuseAsync("-T", "audit.log", "-T", "people")).ShouldMention("nobody was asked ... permission denied for sequence ids ... --for dumps");
        (await RefuseAsync("-N", "audit")).ShouldMention("nobody was asked ... row-level security ... BYPASSRLS");

        await DownloadAsync(fixture, db.Name, $"{db.Name}.dump", "pg_dump", "-Fc", "-N", "audit", "--exclude-table-data=peop*");

        async Task<string> RefuseAsync(params string[] options) =>
            (await fixture.RunFailingAsync(["do", "-t", db.Name, db.Name, "pg_dump", "-f", "x", .. options])).ReplaceLineEndings(" ");
    }

    [Fact]
    public async Task PgDump_InARunbook_WarnsApproversThatItWouldFail()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync($"{People}; CREATE SCHEMA audit; CREATE TABLE audit.log (line text)");
        var runbook = $"rb-{db.Name}";
        await File.WriteAllTextAsync(Path.Combine(Folder, $"{runbook}.yaml"), $$"""
            runbook_id: {{runbook}}
            title: Dump
            environments: [prod]
            steps: [{database: {{db.Name}}, command: [pg_dump, -f, x]}]
            """);
        await fixture.RunAsync("runbook", "apply", $"{runbook}.yaml", "--as", "admin");

        var run = await fixture.Client.StartSessionAsync(db.Name, runbook, "prod-standard", new());
        await fixture.Client.WaitUntilSettledAsync(run);
        var review = await fixture.RunAsync("approvals", $"{run}");
        await fixture.Client.CancelSessionAsync(run);

        review.ReplaceLineEndings(" ").ShouldMention("Warning: the dump would fail ... permission denied ... --for dumps");
    }

    [Fact]
    public async Task MysqlDump_IsRefusedWhileTriggersAreHidden_AndThenEqualsTheRealOne()
    {
        var maria = await fixture.GetMariaDbAsync();
        using var db = new DbaDatabase(fixture, maria);
        await db.CreateAsync($"{People}; CREATE TRIGGER named BEFORE INSERT ON people FOR EACH ROW SET NEW.name = 'x'; CREATE PROCEDURE p() SELECT 1");
        string[] options = ["--compact", "--routines", "--events", "--lock-tables=false", "--set-gtid-purged=OFF"];
        (await fixture.RunFailingAsync(["do", "-t", db.Name, db.Name, "mysqldump", "-r", "x.sql", .. options])).ShouldMention("triggers ... --for dumps");
        await db.AdministerAsync($"REVOKE SELECT ON `{db.Name}`.* FROM {db.Name}r; GRANT SELECT ON people TO {db.Name}r");
        (await fixture.RunFailingAsync("do", "-t", db.Name, db.Name, "mysqldump", "-r", "x.sql")).ShouldMention("only some tables ... --for dumps");

        await db.GrantAsync("dumps");
        (await fixture.RunFailingAsync("do", "-t", db.Name, db.Name, "mysqldump", "-r", "x.sql", db.Name, "gone")).ShouldMention("nobody was asked ... gone");
        await DownloadAsync(fixture, db.Name, $"{db.Name}.sql", ["mysqldump", .. options]);

        string[] real = ["--no-defaults", "-S", maria.SocketPath, "-u", maria.User, .. options[..^1], db.Name];
        var dump = await File.ReadAllTextAsync(Path.Combine(Folder, $"{db.Name}.sql"));
        dump.Trim().ShouldBe((await SetupProgramRunner.RunAsync(Folder, "mariadb-dump", real)).Trim());
        dump.ReplaceLineEndings(" ").ShouldMention("planted-name ... TRIGGER ... PROCEDURE");
    }

    [Fact]
    public async Task Script_UnderTheWrapper_DumpsWithoutAPassword()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);
        using var store = new DbaDatabase(fixture, await fixture.GetMariaDbAsync());
        await store.CreateAsync(People);
        var script = $"""
            set -eo pipefail; umask 027
            pg_dump -h 127.0.0.1 -p {Superuser[3]} -U app -Fc {db.Name} | pg_restore -Ox -f {db.Name}.sql
            mysqldump --no-defaults -h {store.Name} -uapp -pinvented --force --skip-triggers {store.Name} people --where='id = 1' -r {store.Name}.sql
            stat -c 'mode %a' {store.Name}.sql
            pg_dump -h {db.Name} -d {db.Name} -t missing 2>&1 || echo "exit $?"
            psql -h {db.Name} -d {db.Name} -c 'DELETE FROM people' 2>&1 || true
            """;

        var output = await RunApprovedAsync(db.Name, "bash", "-c", "dotnet \"$0\" wrap -- bash -c \"$1\" 2>&1", WrappedProgram.Cli, script);

        output.ShouldContain("mode 640");
        output.ReplaceLineEndings(" ").ShouldMention("no matching tables ... exit 1 ... script_stopped");
        RemoveComments(await File.ReadAllTextAsync(Path.Combine(Folder, $"{db.Name}.sql"))).ShouldBe(await DumpNativelyAsync(db.Name));
        (await File.ReadAllTextAsync(Path.Combine(Folder, $"{store.Name}.sql"))).ShouldContain("(1,'planted-name');");
    }

    [Fact]
    [CoveredBy($"{nameof(DumpTests)}.{nameof(Script_UnderTheWrapper_DumpsWithoutAPassword)}")]
    public async Task TypedCommands_InPipelines_ImportAndDump()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);
        var script = $"""
            set -eo pipefail
            echo 3,piped | dotnet "$0" sql {db.Name} '\copy people FROM STDIN CSV'
            dotnet "$0" do {db.Name} pg_dump -Fc </dev/null | pg_restore -Ox -f {db.Name}.sql
            """;

        await RunApprovedAsync(db.Name, "bash", "-c", script, WrappedProgram.Cli);

        var dump = RemoveComments(await File.ReadAllTextAsync(Path.Combine(Folder, $"{db.Name}.sql")));
        dump.ShouldBe(await DumpNativelyAsync(db.Name));
        dump.ShouldContain("3\tpiped");
    }

    /// <summary>Runs a typed dump, saves it in the installation's folder, and returns its run.</summary>
    internal static async Task<long> DownloadAsync(DatabaseInstallationFixture fixture, string database, string file, params string[] command)
    {
        var id = await StartAsync(fixture, database, command);
        var run = new SqlRun(await fixture.Client.WaitUntilSettledAsync(id));
        run.State.ShouldBe("completed", run.Summary + (await fixture.TryRunAsync("run", "logs", $"{id}")).Output);
        await fixture.RunAsync("cp", "--run", $"{id}", file);
        await OpenInvestigations.CloseAllAsync(fixture.Installation);
        return id;
    }

    private static async Task<long> StartAsync(DatabaseInstallationFixture fixture, string database, params string[] command)
    {
        var submitted = await fixture.RunAsync(["do", "--detach", "-t", database, database, .. command]);
        var run = long.Parse(RunRegex().Match(submitted).Groups["id"].Value, CultureInfo.InvariantCulture);
        var waiting = await fixture.Client.WaitUntilSettledAsync(run);
        new SqlRun(waiting).State.ShouldBe("waiting_for_approval", submitted);
        await fixture.Client.ApprovePendingRequestAsync(waiting);
        return run;
    }

    /// <summary>The key of <c>\restrict</c> is random.</summary>
    private static string RemoveComments(string dump) =>
        string.Join('\n', dump.Split('\n').Where(line => line is not ("" or ['-', '-', ..]) && !line.Contains("restrict ", StringComparison.Ordinal)));

    [GeneratedRegex(@"--run (?<id>\d+)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RunRegex();

    /// <summary>Runs a program, and approves each of its requests.</summary>
    private async Task<string> RunApprovedAsync(string ticket, params string[] command)
    {
        var program = SetupProgramRunner.RunAsync(Folder, "env", [$"CAVRA_DATA={Folder}", $"HOME={Folder}", $"CAVRA_TICKET={ticket}", .. command]);
        await WrappedProgram.Poller.UntilAsync(async () =>
        {
            await fixture.TryRunAsync("approve", ticket, "--as", "approver");
            return program.IsCompleted;
        });
        return await program;
    }

    private async Task<string> DumpNativelyAsync(string database) =>
        RemoveComments(await SetupProgramRunner.RunAsync(Folder, "pg_dump", [.. Superuser, "-Ox", database]));
}
