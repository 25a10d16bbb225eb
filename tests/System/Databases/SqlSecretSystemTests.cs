using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Credentials;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Plants passwords and tokens in SQL and in rows, in prod, and looks for them and their Base64 forms everywhere.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class SqlSecretSystemTests(DatabaseInstallationFixture fixture, ITestOutputHelper output) : IAsyncLifetime
{
    // Each has a part that no quoting changes.
    private const string Core = "Qz7plantedKv93x";
    private const string Password = Core + @" o'\""é😀$1?;--\";
    private const string Literal = "Wm4plantedLiteral8";
    private const string Token = "syt_plantedToken5Rr2Xy81";

    private const string Members = $"""
        CREATE TABLE members (id int PRIMARY KEY, name varchar(40) UNIQUE, user_pass varchar(99), access_token varchar(99), level int);
        INSERT INTO members VALUES (1, 'ann', 'old', '{Token}', 0)
        """;

    private readonly List<long> _runs = [];
    private readonly StringBuilder _shown = new();
    private DbaDatabase _db = null!;
    private MariaDbServer? _maria;

    public ValueTask InitializeAsync() => new(File.WriteAllTextAsync(PasswordFile, Password + "\n"));

    public ValueTask DisposeAsync()
    {
        _db?.Dispose();
        File.Delete(PasswordFile);
        return default;
    }

    private string PasswordFile { get; } = Path.Combine(Path.GetTempPath(), $"cavra-secret-{Guid.NewGuid():N}");

    [Theory]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    public async Task Secrets_InSqlAndInRows_ReachTheDatabaseAndNothingElse(string engine)
    {
        _maria = engine == "mariadb" ? await fixture.GetMariaDbAsync() : null;
        _db = new(fixture, _maria);
        await _db.CreateAsync(Members);
        await fixture.RunAsync("db", "edit", _db.Name, "--allow-previews");

        await RefuseAsync();
        await CreateUserAsync();
        await ChangeRowsAsync();
        await FailAsync();

        await AssertAbsentAsync();
    }

    /// <summary>Returns the Base64 characters that only the value decides, for each position that it can have in a longer text.</summary>
    private static IEnumerable<string> ListForms(string value) => Enumerable.Range(0, 3)
        .Select(skipped => Convert.ToBase64String(Encoding.UTF8.GetBytes(value.Substring(skipped, (value.Length - skipped) / 3 * 3))))
        .Append(value).Append(Convert.ToHexString(Encoding.UTF8.GetBytes(value)));

    private async Task RefuseAsync()
    {
        string[] literals = [$"INSERT INTO members VALUES (2, 'bob', MD5('{Literal}'), NULL, 0)", $"CREATE USER bob PASSWORD '{Literal}'"];
        foreach (var sql in literals)
            Keep(await _db.FailAsync(sql)).ShouldContain("--secret pw");
        Keep(await _db.FailAsync("UPDATE members SET name = MD5(:'pw')")).ShouldContain("has no value");
        Keep(await FailWithSecretAsync("UPDATE members SET level = 1")).ShouldContain("does not use");
        Keep(await FailWithSecretAsync("DO :'pw'")).ShouldContain("can stand only");
        Keep(await _db.FailAsync("SELECT :'pw'", "--secret", $"pw={Core}")).ShouldContain("command line");
        Keep(await _db.FailAsync("SELECT :'pw'", "--secret", "pw")).ShouldContain("--secret-file");
        await File.WriteAllTextAsync(Path.Combine(fixture.Installation.Data.Root, "own.sql"), "SELECT :'pw'");
        (await fixture.RunFailingAsync("sql", _db.Name, "-f", "own.sql", "--secret-file", "pw=./own.sql")).ShouldContain("same input");
    }

    private async Task CreateUserAsync()
    {
        var user = _db.Name + "u";
        var sql = _maria is null ? $"CREATE USER {user} PASSWORD :'pw'" : $"CREATE USER {user} IDENTIFIED BY :'pw'";
        Keep(await FailWithSecretAsync(sql)).ShouldContain("--for users");
        await _db.GrantAsync("users");

        var review = await DecideAsync(ReadRunId(await TypeSecretAsync($"{sql}; GRANT SELECT ON members TO {user}")), "completed");

        review.ShouldContain(sql + ";");
        review.ShouldMention("secrets ... pw ... HMAC-SHA256");
        string[] client = _maria is null
            ? ["psql", "-XqAtw", "-h", "127.0.0.1", "-p", $"{new Uri(fixture.Url).Port}", "-U", user, _db.Name, "-c"]
            : ["mariadb", "--no-defaults", "-N", "-S", _maria.SocketPath, "-u", user, _db.Name, "-e"];
        string[] arguments = [$"PGPASSWORD={Password}", $"MYSQL_PWD={Password}", .. client, "SELECT name FROM members"];
        (await Testing.SetupProgramRunner.RunAsync("/", "env", arguments)).Trim().ShouldBe("ann");
    }

    private async Task ChangeRowsAsync()
    {
        var changed = await RunAsync("UPDATE members SET user_pass = MD5(:'pw') WHERE id = 1", "completed");
        var changedRun = _runs[^1];
#pragma warning disable CA5351 // The application under repair uses it.
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.MD5.HashData(Encoding.UTF8.GetBytes(Password)));
#pragma warning restore CA5351
        var deleted = await RunAsync("DELETE FROM members", "completed", hasSecret: false);
        var undo = await _db.PostAsync($"/api/v1/executions/{_runs[^1]}/undo", []);
        var restored = await DecideAsync(undo.Id, "completed");

        changed.ShouldMatch(@"(?s)can be undone.*- +1 +\*\*\*\n *\+ +1 +\*\*\* \(changed\)");
        new[] { deleted, restored }.ShouldAllBe(review => review.Contains("ann") && review.Contains("***"));
        _shown.ToString().ShouldNotContain(hash);
        (await _db.AdministerAsync("SELECT concat(user_pass, ' ', access_token) FROM members;")).ShouldBe($"{hash} {Token}");
        await DecideAsync((await _db.PostAsync($"/api/v1/executions/{changedRun}/undo", [])).Id, "completed");
        (await _db.AdministerAsync("SELECT user_pass FROM members;")).ShouldBe("old");
    }

    /// <summary>Each server quotes the value in these errors, in whole or in part.</summary>
    private async Task FailAsync()
    {
        Keep(await FailWithSecretAsync("UPDATE members SET level = :'pw'")).ShouldContain("***");
        await RunAsync("INSERT INTO members (id, name) VALUES (5, :'pw'), (6, :'pw')", "failed", "--no-rollback", "test");
    }

    private Task<string> FailWithSecretAsync(string sql) => _db.FailAsync(sql, "--secret-file", $"pw={PasswordFile}");

    private Task<string> RunAsync(string sql, string state, params string[] options) => RunAsync(sql, state, hasSecret: true, options);

    /// <summary>Returns what the approver saw.</summary>
    private async Task<string> RunAsync(string sql, string state, bool hasSecret, params string[] options)
    {
        string[] secret = hasSecret ? ["--secret-file", $"pw={PasswordFile}"] : [];
        return await DecideAsync(ReadRunId(Keep(await _db.ReadAsync(sql, [.. secret, .. options, "--detach"]))), state);
    }

    private static long ReadRunId(string submitted) =>
        long.Parse(submitted.Split("submitted run ")[1].Split('\n')[0], CultureInfo.InvariantCulture);

    private async Task<string> TypeSecretAsync(string sql)
    {
        var data = fixture.Installation.Data.Root;
        await using var shown = new StringWriter();
        using var keyboard = new StringReader(Password + "\n");
        var exitCode = await CliApplication.RunAsync(["sql", _db.Name, sql, "-t", _db.Name, "--secret", "pw", "--detach"], new CliContext
        {
            Out = shown,
            Error = shown,
            In = keyboard,
            CanPrompt = true,
            GetVariable = name => name == "CAVRA_DATA" ? data : null,
            CurrentDirectory = data,
        });
        exitCode.ShouldBe(0, shown.ToString());
        return Keep(shown.ToString());
    }

    private async Task<string> DecideAsync(long run, string state)
    {
        _runs.Add(run);
        var review = Keep(await fixture.RunAsync("approvals", $"{run}", "--as", "approver"));
        foreach (var voter in new[] { "approver", "approver2" })
        {
            var view = await fixture.Client.WaitUntilSettledAsync(run);
            if ($"{view["state"]}" == "waiting_for_approval")
                await fixture.Client.ApproveStepAsync(run, (int)view["current_step"]!, voter: voter);
        }

        var ended = new SqlRun(await fixture.Client.WaitUntilSettledAsync(run));
        ended.State.ShouldBe(state, ended.Summary);
        return review;
    }

    private string Keep(string text)
    {
        output.WriteLine(text);
        _shown.Append(text);
        return text;
    }

    private async Task AssertAbsentAsync()
    {
        await fixture.Webhook.WaitForRequestAsync(
            sent => sent.Body.Contains(_db.Name, StringComparison.Ordinal) && sent.Body.Contains("session.failed", StringComparison.Ordinal));
        var surfaces = new Dictionary<string, string>
        {
            ["terminals"] = _shown.ToString(),
            ["channel"] = string.Concat(fixture.Webhook.Requests.Select(sent => sent.Body)),
            ["database"] = await VaultInstallationFixture.DumpDatabaseAsync(fixture.Installation),
        };
        foreach (var run in _runs)
        {
            surfaces[$"events of {run}"] = await VaultInstallationFixture.ReadEventSocketAsync(fixture.Installation, run);
            surfaces[$"evidence of {run}"] = await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run);
        }

        surfaces["viewer"] = await ReadRoutesAsync("viewer");
        surfaces["auditor"] = await ReadRoutesAsync("auditor");
        surfaces["auditor"].ShouldContain("ERROR:");
        surfaces.Where(surface => !surface.Value.Contains(_db.Name, StringComparison.Ordinal)).Select(surface => surface.Key).ShouldBeEmpty();
        foreach (var form in new[] { Core, Literal, Token }.SelectMany(ListForms))
        {
            surfaces.Where(surface => surface.Value.Contains(form, StringComparison.Ordinal)).Select(surface => surface.Key).ShouldBeEmpty(form);
            // These are the logs, the worker's journal, and the files of Cavra's own database.
            VaultInstallationFixture.FindFilesContaining(fixture.Installation, form).ShouldBeEmpty(form);
        }
    }

    /// <summary>Takes the routes from the OpenAPI document, so that a new view is covered too.</summary>
    private async Task<string> ReadRoutesAsync(string identity)
    {
        using var client = fixture.Installation.CreateClient(identity);
        var paths = JsonNode.Parse(await client.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative)))!["paths"]!.AsObject();
        var investigation = JsonNode.Parse(await client.GetStringAsync(new Uri("/api/v1/investigations", UriKind.Relative)))!["items"]!.AsArray()
            .Single(item => (string?)item!["ticket_id"] == _db.Name)!["investigation_id"];
        var addresses =
            from route in paths
            where route.Value!["get"] is not null
            from id in route.Key.StartsWith("/api/v1/investigations", StringComparison.Ordinal) ? [$"{investigation}"] : _runs.ConvertAll(run => $"{run}")
            from step in "1 2".Split()
            select new StringBuilder(route.Key).Replace("{id}", id).Replace("{step}", step).ToString();
        var bodies = new StringBuilder();
        foreach (var address in addresses.Distinct())
        {
            using var response = await client.GetAsync(new Uri(address, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
            if (response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType != "text/event-stream")
                bodies.Append(await response.Content.ReadAsStringAsync());
        }

        return bodies.ToString();
    }
}
