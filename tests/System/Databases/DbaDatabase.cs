using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>A new database in prod, whose users have only the rights that <c>cavra db grants</c> prints.</summary>
internal sealed class DbaDatabase(DatabaseInstallationFixture fixture, MariaDbServer? maria) : IDisposable
{
    private readonly UnixSocketTcpProxy? _proxy = maria is null ? null : new(maria.SocketPath);

    internal string Name { get; } = $"dba{Guid.NewGuid():N}"[..12];

    internal string Writer => Name + "w";

    internal int Port => _proxy?.Port ?? new Uri(fixture.Url).Port;

    internal async Task CreateAsync(string schema)
    {
        var create = $"CREATE DATABASE {Name}";
        await (maria is null ? fixture.QueryAsync(create) : maria.ExecuteScalarAsync(create));
        var url = _proxy is null ? new Uri(new(fixture.Url), Name).ToString() : $"mariadb://127.0.0.1:{_proxy.Port}/{Name}?sslmode=disable";
        await fixture.AddDatabaseAsync(Name, url, "prod", maria is null ? ["--allow-previews"] : []);
        await fixture.RunAsync("db", "edit", Name, "--read-user", Name + "r", "--write-user", Writer, "--auto-approve-reads");
        var grants = (await fixture.RunAsync("db", "grants", Name)).Split(@"\password")[0]
            .Replace("<password>", "'correct-horse'", StringComparison.Ordinal)
            .Replace(" LOGIN;", " LOGIN PASSWORD 'correct-horse';", StringComparison.Ordinal);
        await AdministerAsync($"{schema};\n{grants}");
    }

    internal async Task GrantAsync(string work) => await AdministerAsync(await fixture.RunAsync("db", "grants", Name, "--for", work));

    internal async Task<string> AdministerAsync(string script)
    {
        var output = await RunNativeAsync(script, isWriter: false);
        output.ShouldNotContain("ERROR", Case.Sensitive);
        return output;
    }

    /// <summary>Runs a script with <c>psql</c> or <c>mariadb</c>, and returns its rows and messages.</summary>
    internal async Task<string> RunNativeAsync(string script, bool isWriter)
    {
        const string Pipe = "printf '%s\\n' \"$0\" | \"$@\" 2>&1 || echo ERROR";
        return (await SetupProgramRunner.RunAsync("/", "sh", ["-c", Pipe, script, .. GetClientCommand(isWriter)])).Trim();
    }

    internal string[] GetClientCommand(bool isWriter)
    {
        string[] client = maria is null
            ? ["psql", "-XqAt", "-h", Path.GetDirectoryName(fixture.SocketPath)!, "-p", $"{new Uri(fixture.Url).Port}"]
            : ["env", isWriter ? "MYSQL_PWD=correct-horse" : "MYSQL_PWD=", "mariadb", "--no-defaults", "-N", "-S", maria.SocketPath];
        var user = isWriter ? Writer : maria?.User ?? "postgres";
        return [.. client, $"--user={user}", Name];
    }

    internal Task<string> ReadAsync(string sql, params string[] options) => fixture.RunAsync(["sql", Name, sql, "-t", Name, .. options]);

    internal Task<string> FailAsync(string sql, params string[] options) => fixture.RunFailingAsync(["sql", Name, sql, "-t", Name, .. options]);

    /// <summary>Starts commands as a prompt does, and waits until the run ends or asks someone.</summary>
    internal Task<SqlRun> SubmitAsync(params string[] texts) => PostAsync("/api/v1/commands", new()
    {
        ["database"] = Name,
        ["ticket_id"] = Name,
        ["command"] = texts[0],
        ["then"] = new JsonArray([.. texts.Skip(1).Select(text => new JsonObject { ["database"] = Name, ["command"] = text })]),
        ["diff"] = true,
    });

    internal async Task<SqlRun> PostAsync(string path, JsonObject request)
    {
        using var response = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Post, path, request);
        var body = await response.Content.ReadAsStringAsync();
        return await WaitAsync((long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body));
    }

    /// <summary>Checks that one vote completes the run.</summary>
    internal async Task ApproveAsync(SqlRun run, int step = 1)
    {
        run.State.ShouldBe("waiting_for_approval", run.Summary);
        await fixture.Client.ApproveStepAsync(run.Id, step);
        run = await WaitAsync(run.Id);
        run.State.ShouldBe("completed", run.Summary);
    }

    /// <summary>Checks that someone is asked about exactly those statements that then work in the native client.</summary>
    internal async Task CompareWithNativeAsync(IEnumerable<string> statements)
    {
        List<string> differences = [];
        foreach (var sql in statements)
        {
            var run = await SubmitAsync(sql);
            var isAsked = run.State == "waiting_for_approval";
            if (isAsked)
                await fixture.Client.CancelSessionAsync(run.Id);
            var native = await RunNativeAsync(sql, isWriter: true);
            var works = !native.Contains("ERROR", StringComparison.Ordinal) && !native.Contains("WARNING", StringComparison.Ordinal);
            if (isAsked != works)
                differences.Add($"{sql}: {run.Summary}, but natively: {native}");
        }

        differences.ShouldBeEmpty();
    }

    public void Dispose() => _proxy?.Dispose();

    private async Task<SqlRun> WaitAsync(long id) => new(await fixture.Client.WaitUntilSettledAsync(id));
}
