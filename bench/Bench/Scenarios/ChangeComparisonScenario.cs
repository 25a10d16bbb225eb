using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Compares the server's CPU time for an inspected edit, up to its approval request, and for a read with those of another build.</summary>
internal sealed class ChangeComparisonScenario(string checkout) : IScenario
{
    private const int Rounds = 16;
    private const int RequestsPerRound = 10;
    private const string Host = BenchCommands.HostName;
    private static readonly string[] Hosts = [Host];

    public string Name => "changes";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Host) { ExtraSshdConfig = "LogLevel ERROR" });
        await hosts.RunCommandAsync(Host, "echo workers=4 > /home/deploy/app.conf");
        var programs = BuildComparisonScenario.FindPrograms(checkout);
        await using var other = await BenchInstallation.StartAsync(noop: false, programs: programs, samples: false);
        await using var current = await BenchInstallation.StartAsync(noop: false, samples: false);
        RunningInstallation[] builds = [other, current];
        foreach (var build in builds)
        {
            await BenchInstallation.WaitForWorkersAsync(build, 1);
            await MatchPreviewScenario.AddHostAsync(build, hosts, cancellationToken);
        }

        await CompareAsync(context, builds, "an inspected edit", client => SubmitEditAsync(client, cancellationToken), target: 0.7);
        await CompareAsync(context, builds, "its plan alone", client => PreviewEditAsync(client, cancellationToken), target: 0.7);
        await CompareAsync(context, builds, "a read", client => ReadAsync(client, cancellationToken), target: 1.05);
    }

    /// <summary>The first half of the rounds warms both builds up.</summary>
    private async Task CompareAsync(BenchContext context, RunningInstallation[] builds, string subject, Func<HttpClient, Task> submit, double target)
    {
        var totals = new double[builds.Length];
        for (var round = -Rounds; round < Rounds; round++)
        {
            foreach (var (index, build) in round % 2 == 0 ? builds.Index() : builds.Index().Reverse())
            {
                using var client = build.CreateClient();
                var before = CpuTime.FromInstallation(build);
                for (var count = 0; count < RequestsPerRound; count++)
                    await submit(client);
                if (round >= 0)
                    totals[index] += (CpuTime.FromInstallation(build) - before).Api / 1000 / Rounds / RequestsPerRound;
            }
        }

        var ratio = totals[1] / totals[0];
        context.AddMeasurement(Name, $"server CPU for {subject}: the other build", totals[0], "ms");
        context.AddMeasurement(Name, $"server CPU for {subject}: this build", totals[1], "ms");
        context.AddMeasurement(Name, $"server CPU for {subject}: this over the other", ratio, "x", $"<= {target}", ratio <= target);
    }

    private static Task<double> SubmitEditAsync(HttpClient client, CancellationToken cancellationToken) =>
        PreviewTimer.MeasureAsync(client, PrepareEdit(client), count: null, cancellationToken);

    private static async Task PreviewEditAsync(HttpClient client, CancellationToken cancellationToken)
    {
        using var response = await client.PostAsJsonAsync("/api/v1/commands/preview", PrepareEdit(client), cancellationToken);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Returns what <c>cavra do</c> sends at a terminal. Each text is new, so that no analysis of it is cached.</summary>
    private static object PrepareEdit(HttpClient client)
    {
        client.DefaultRequestHeaders.Remove("Prefer");
        client.DefaultRequestHeaders.Add("Prefer", "attended, inline-previews");
        var command = $"sed -i s/4/{Stopwatch.GetTimestamp()}/ /home/deploy/app.conf";
        return new { command, hosts = Hosts, diff = true, infer_rollback = true, ticket_id = "B-1" };
    }

    private static async Task ReadAsync(HttpClient client, CancellationToken cancellationToken)
    {
        client.DefaultRequestHeaders.Remove("Prefer");
        client.DefaultRequestHeaders.Add("Prefer", "wait=30");
        var request = new { command = "uname", hosts = Hosts, ticket_id = "B-1" };
        using var response = await client.PostAsJsonAsync("/api/v1/commands", request, cancellationToken);
        var run = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellationToken);
        if (!run.GetProperty("state").ValueEquals("completed"))
            throw new InvalidOperationException($"the read is {run.GetProperty("state")}");
    }
}
