using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests runs whose worker still has the older data format after the server's upgrade.</summary>
[Trait("Tier", "Slow")]
public sealed class WorkerUpgradeTests : IAsyncLifetime
{
    private static readonly Dictionary<string, string> OlderLabels = new() { ["plan_format"] = "d1d40b0dcc6cc3ea", ["format"] = "12" };
    private static readonly Poller Poller = new(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50));

    private readonly string _keyFile = Path.GetTempFileName();
    private TestDatabase _database = null!;
    private TestApiServer _host = null!;

    private TestTenant Tenant => new(_host, "demo");

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        _database = await TestDatabase.CreateAsync();
        await StartServerAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _database.DisposeAsync();
        File.Delete(_keyFile);
    }

    [Fact]
    public async Task F04_RunningStep_FinishesOnce_AndNextStepWaitsForWorkersUpgrade()
    {
        await Tenant.SaveHarmlessRunbookAsync(steps: 2);
        await using var first = await Tenant.ConnectWorkerAsync("w-1");
        var id = await Tenant.StartSessionAsync("rb-harmless");
        await first.AcceptNextAssignmentAsync();
        var command = await first.ReceiveFrameAsync("session.command");
        await UpgradeServerAsync();

        await using var older = await TestWorker.ReconnectAsync(_host, first, OlderLabels);
        await older.SendStepResultAsync(command);
        await older.SendStepResultAsync(command);

        var queued = await Tenant.Viewer.WaitForStateAsync(id, "queued");
        queued.GetProperty("steps").EnumerateArray().Select(step => step.GetProperty("state").GetString()).First().ShouldBe("succeeded");
        (await older.ReceiveFrameAsync("session.cancel"))["keep_files"]!.GetValue<bool>().ShouldBeTrue();
        await Poller.UntilAsync(async () =>
            (await Tenant.Viewer.GetAsync($"/api/v1/executions/{id}/why")).Text.Contains("needs an upgrade", StringComparison.Ordinal));
        (await Tenant.Viewer.GetAsync("/api/v1/workers/w-1"))["reason"].GetString()!.ShouldContain("needs an upgrade");
        (await Tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldContain("gets no new work");

        // The other worker is available first, but lacks the first step's files.
        await using var other = await Tenant.ConnectWorkerAsync("w-2");
        (await older.Http.DeleteAsync("/api/v1/agent/w-1")).Status.ShouldBeLessThan(300);
        await using var upgraded = await TestWorker.ReconnectAsync(_host, first, WorkerFormat.Labels);
        await upgraded.AcceptNextAssignmentAsync();
        var next = await upgraded.ReceiveFrameAsync("session.command");
        next["step_number"]!.GetValue<int>().ShouldBe(2);
        await upgraded.SendStepResultAsync(next);
        (await Tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("steps")[0].GetProperty("attempt").GetInt32().ShouldBe(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task F04_WaitingRun_ApprovedBeforeOrAfterWorkersUpgrade_NeedsOneApproval(bool isApprovedFirst)
    {
        await Tenant.SaveGatedRunbookAsync();
        await using var first = await Tenant.ConnectWorkerAsync("w-1");
        var id = await Tenant.StartSessionAsync("rb-gated");
        await first.AcceptNextAssignmentAsync();
        await Tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        await UpgradeServerAsync();
        await Tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");

        if (isApprovedFirst)
        {
            await ApproveAsync(id);
            await Tenant.Viewer.WaitForStateAsync(id, "queued");
        }

        await using var upgraded = await TestWorker.ReconnectAsync(_host, first, WorkerFormat.Labels);
        var work = upgraded.CompleteAllCommandsAsync();
        if (!isApprovedFirst) await ApproveAsync(id);

        await Tenant.Viewer.WaitForStateAsync(id, "completed");
        work.IsFaulted.ShouldBeFalse();
    }

    [Fact]
    public async Task CustomWorker_BesideOutdatedOne_GetsNewRunsAndNeedsNoUpgrade()
    {
        await Tenant.SaveHarmlessRunbookAsync();
        await using var first = await Tenant.ConnectWorkerAsync("w-1");
        await using var older = await TestWorker.ReconnectAsync(_host, first, OlderLabels);
        var id = await Tenant.StartSessionAsync("rb-harmless");
        await Tenant.Viewer.WaitForStateAsync(id, "queued");

        await using var custom = await Tenant.ConnectWorkerAsync("custom");
        _ = custom.CompleteAllCommandsAsync();

        await Tenant.Viewer.WaitForStateAsync(id, "completed");
        var cluster = await Tenant.Admin.GetAsync("/api/v1/cluster");
        cluster["format"].GetInt32().ShouldBe(FormatLevel.Newest);
        cluster["members"].EnumerateArray().Where(member => member.GetProperty("format").GetInt32() < FormatLevel.Newest)
            .Select(member => member.GetProperty("name").GetString()).ShouldBe(["w-1"]);
    }

    private async Task ApproveAsync(long id)
    {
        var decided = await Tenant.Approver.PostAsync($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true });
        decided.Status.ShouldBe(200, decided.Text);
    }

    private async Task StartServerAsync() =>
        _host = await TestApiServer.StartAsync(new() { ["SECRETS:KEY_FILE"] = _keyFile }, _ => _database.OwnerConnectionString);

    /// <summary>Restarts the server, which then finds the worker registered with the older format.</summary>
    private async Task UpgradeServerAsync()
    {
        await _host.DisposeAsync();
        await _database.ExecuteAsync($$"""
            UPDATE agent_workers SET registration = jsonb_set(registration::jsonb, '{labels}', '{{JsonSerializer.Serialize(OlderLabels)}}')
            WHERE worker_id = 'w-1'
            """);
        await StartServerAsync();
    }
}
