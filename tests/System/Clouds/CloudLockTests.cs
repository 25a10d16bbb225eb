using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Checks which runs wait for a step that keeps running on a cloud.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class CloudLockTests(CloudInstallationFixture fixture) : IAsyncDisposable
{
    private const string Endless = "touch /tmp/started; tail -f /dev/null";

    private readonly List<long> _runs = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var run in Enumerable.Reverse(_runs))
            await fixture.TryRunAsync("run", "cancel", $"{run}", "--reason", "the test has ended");
    }

    [CloudFact]
    public async Task LongStep_BlocksItsOwnRunbookAndTerraform_ButNoRepair()
    {
        var backup = await StartEndlessAsync("rb-cloud-long", $"tofu version; {Endless}", "cloud:aws-prod/dns");
        var typed = await ApproveAsync(await fixture.RequestAsync("aws-prod", "--", "mkdir /tmp/a; tail -f /dev/null"));
        await WaitForStartAsync(typed);

        await fixture.ApproveAsync(await fixture.RequestAsync("aws-prod", "--", "mkdir", "/tmp/repair"));

        await ExpectBlockedAsync(await fixture.RequestAsync("aws-prod", "--", "tofu", "apply"), $"cloud:aws-prod (terraform) is locked by run {backup}");
        await ExpectBlockedAsync(await StartAsync("rb-cloud-long"), $"cloud:aws-prod (runbook rb-cloud-long) is locked by run {backup}");
        await SaveAsync("rb-cloud-after", Endless, "cloud:aws-prod");
        await ExpectBlockedAsync(await StartAsync("rb-cloud-after"), $"cloud:aws-prod (run {typed}) is locked by run {typed}");
    }

    [CloudFact]
    public async Task DeclaredCloud_BlocksATypedChange_ButNoLockWithASlash()
    {
        var migration = await StartEndlessAsync("rb-cloud-whole", Endless, "cloud:aws-prod");
        await fixture.Client.PutRunbookAsync("rb-cloud-dns", """
            runbook_id: rb-cloud-dns
            steps: [{command: [mkdir, /tmp/dns], targets: ["cloud:aws-prod/dns"], irreversible: true}]
            """);

        await fixture.ApproveAsync(await StartAsync("rb-cloud-dns"));

        await ExpectBlockedAsync(await fixture.RequestAsync("aws-prod", "--", "mkdir", "/tmp/repair"), $"cloud:aws-prod is locked by run {migration}");
    }

    private Task SaveAsync(string runbook, string command, string declared) => fixture.Client.PutRunbookAsync(runbook, $$"""
        runbook_id: {{runbook}}
        steps: [{target: cloud/aws-prod, command: "{{command}}", targets: ["{{declared}}"], irreversible: true}]
        """);

    private async Task<long> StartAsync(string runbook) => await fixture.Client.StartSessionAsync($"LOCK-{Guid.NewGuid():N}", runbook, "prod-standard");

    private async Task<long> StartEndlessAsync(string runbook, string command, string declared)
    {
        await SaveAsync(runbook, command, declared);
        var run = await ApproveAsync(await StartAsync(runbook));
        await WaitForStartAsync(run);
        return run;
    }

    private async Task<long> ApproveAsync(long run)
    {
        _runs.Add(run);
        await fixture.Client.ApprovePendingRequestAsync(await fixture.ExpectStateAsync(run, "waiting_for_approval"));
        return run;
    }

    private Task WaitForStartAsync(long run) => CloudInstallationFixture.Poller.UntilAsync(
        async () => (string?)(await fixture.Client.GetSessionAsync(run))["steps"]![0]!["state"] == "running", $"run {run} to start");

    private async Task ExpectBlockedAsync(long run, string reason)
    {
        await ApproveAsync(run);
        await CloudInstallationFixture.Poller.UntilAsync(
            async () => (await fixture.RunAsync("run", "why", $"{run}")).Contains(reason, StringComparison.Ordinal), reason);
    }
}
