using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>A database in dev, which a test can reach through Cavra, directly, and through the native client.</summary>
internal sealed class SqlTarget(DatabaseInstallationFixture fixture, MariaDbServer? maria) : IDisposable
{
    private readonly UnixSocketTcpProxy? _proxy = maria is null ? null : new(maria.SocketPath);

    internal string Name { get; } = $"db-{Guid.NewGuid():N}"[..16];

    internal string Url => _proxy is null ? fixture.Url : $"mariadb://127.0.0.1:{_proxy.Port}/shop";

    internal static async Task<SqlTarget> AddPostgresAsync(DatabaseInstallationFixture fixture, int? proxyPort = null)
    {
        var target = new SqlTarget(fixture, null);
        var url = proxyPort is null ? fixture.Url : $"postgresql://127.0.0.1:{proxyPort}/shop";
        await fixture.AddDatabaseAsync(target.Name, url, "dev", "--auto-approve-reads", "--allow-previews");
        return target;
    }

    internal static async Task<SqlTarget> AddMariaDbAsync(DatabaseInstallationFixture fixture)
    {
        var target = new SqlTarget(fixture, await fixture.GetMariaDbAsync());
        await target.QueryAsync("""
            CREATE OR REPLACE USER reader IDENTIFIED BY 'correct-horse', writer IDENTIFIED BY 'correct-horse';
            GRANT SELECT ON *.* TO reader; GRANT ALL ON *.* TO writer
            """);
        await fixture.AddDatabaseAsync(target.Name, target.Url + "?sslmode=disable", "dev", "--auto-approve-reads");
        return target;
    }

    internal static string Quote(string sql) => JsonSerializer.Serialize(sql);

    internal Task<string?> QueryAsync(string sql) => maria is null ? fixture.QueryAsync(sql) : maria.ExecuteScalarAsync(sql);

    internal Task<string> ReadCsvAsync(string sql) => fixture.RunAsync("sql", Name, sql, "--csv");

    /// <summary>Runs statements in one transaction of <c>psql</c> or <c>mariadb</c>, and returns whether they succeeded.</summary>
    internal async Task<bool> TryRunNativeAsync(string sql)
    {
        string[] client = maria is null
            ? ["psql", "-Xq", "-h", Path.GetDirectoryName(fixture.SocketPath)!, "-p", $"{new Uri(Url).Port}", "-U", "writer", "shop", "-c"]
            : ["mariadb", "--no-defaults", "-S", maria.SocketPath, "-u", maria.User, "shop", "-e"];
        var status = await SetupProgramRunner.RunAsync("/", "sh", ["-c", "\"$@\" >/dev/null 2>&1; echo $?", "sh", .. client, $"BEGIN; {sql}; COMMIT"]);
        status.Trim().ShouldBeOneOf("0", "1");
        return status.Trim() == "0";
    }

    /// <summary>Runs one step that rolls back when it fails.</summary>
    internal Task<SqlRun> RunStepAsync(string sql, string rollback, string fields = "") =>
        RunAsync($"steps: [{{name: Change, sql: {Quote(sql)}, rollback: {{sql: {Quote(rollback)}}}, on_failure: rollback, {fields}}}]");

    /// <summary>Starts a runbook, and approves its steps until it ends or pauses.</summary>
    internal async Task<SqlRun> RunAsync(string yaml, Func<Task>? beforeApproval = null)
    {
        await fixture.Client.PutRunbookAsync($"rb-{Name}", $"runbook_id: rb-{Name}\ntitle: SQL\ndatabase: {Name}\n{yaml}");
        var id = await fixture.Client.StartSessionAsync($"T-{Guid.NewGuid():N}", $"rb-{Name}", "dev-flex");
        var votedStep = 0;
        while (true)
        {
            var run = new SqlRun(await fixture.Client.WaitUntilSettledAsync(id));
            if (run.State != "waiting_for_approval")
                return run;
            await (beforeApproval?.Invoke() ?? Task.CompletedTask);
            var step = (int)run.View["current_step"]!;
            await fixture.Client.ApproveStepAsync(id, step, voter: step == votedStep ? "approver2" : "approver");
            votedStep = step;
        }
    }

    public void Dispose() => _proxy?.Dispose();
}

internal sealed record SqlRun(JsonNode View)
{
    internal long Id => (long)View["session_id"]!;

    internal string State => $"{View["state"]}";

    internal string Summary => $"{State}: {string.Join(", ", View["steps"]!.AsArray().Select(step => $"{step!["outcome"]} ({step["detail"]})"))}";
}
