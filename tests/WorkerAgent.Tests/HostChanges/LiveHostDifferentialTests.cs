using System.Collections.Concurrent;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>
/// Runs generated commands on live services, once with plain <c>ssh</c> and once as steps that are then rolled back.
/// <c>CAVRA_LIVE_DIFFERENTIAL=COUNT:SEED</c> selects the sequences. Each has its own seed, counted from the first.
/// </summary>
[Trait("Tier", "Slow")]
public sealed partial class LiveHostDifferentialTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const int MaxHosts = 5;

    private readonly ConcurrentBag<string> _outcomes = [];
    private readonly ConcurrentBag<string> _faults = [];

    [SshHostsFact]
    public async Task GeneratedSequences_EqualPlainSshAndRollbackDoesNoHarm()
    {
        var setting = ReadSetting(NightlyRun.IsActive ? "60:1" : "3:1");
        var seeds = new ConcurrentQueue<int>(Enumerable.Range(setting[1], setting[0]));

        await Task.WhenAll(Enumerable.Range(0, Math.Clamp(setting[0] / 10, 1, MaxHosts)).Select(_ => RunOnNewHostAsync(seeds)));

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(", ", _outcomes.CountBy(text => text)));
        Assert.True(_faults.IsEmpty, $"{_faults.Count} faults\n{string.Join("\n\n", _faults.Take(20))}");
        _outcomes.Count(outcome => outcome is "restored" or "unchanged").ShouldBeGreaterThanOrEqualTo(setting[0] / 2);
    }

    private static List<int> ReadSetting(string fallback) => [.. (Environment.GetEnvironmentVariable("CAVRA_LIVE_DIFFERENTIAL") ?? fallback)
        .Split(':').Select(number => int.Parse(number, CultureInfo.InvariantCulture))];

    private async Task RunOnNewHostAsync(ConcurrentQueue<int> seeds)
    {
        await using var host = new LiveHost();
        try
        {
            await RunSequencesAsync(host, seeds);
        }
        catch (InvalidOperationException error)
        {
            // The other hosts' results must still be reported.
            _faults.Add($"a host has broken down: {error}");
        }
    }

    private async Task RunSequencesAsync(LiveHost host, ConcurrentQueue<int> seeds)
    {
        while (seeds.TryDequeue(out var seed))
        {
            await using var rig = await host.CreateRigAsync(sandbox);
            var generator = new LiveCommandGenerator(new(seed));
            var setup = generator.CreateSetup();
            var scripts = generator.CreateSteps();
            try
            {
                _outcomes.Add(await CompareAsync(host, rig, setup, scripts));
            }
            catch (ShouldAssertException error)
            {
                var output = rig.Output.Split('\n').Where(line => !line.Contains("record ", StringComparison.Ordinal));
                _faults.Add($"seed {seed}, after '{setup}':\n{string.Join('\n', scripts)}\n{error.Message}\n{string.Join('\n', output)}");
            }
        }
    }

    private static async Task<string> CompareAsync(LiveHost host, HostChangeRig rig, string setup, string[] scripts)
    {
        if (rig.Plan("root", scripts.Select(script => HostChangeRig.FormatStep($"#!/bin/bash\nset -eu\n{script}"))) is { } refusal)
        {
            refusal.ShouldContain("has stopped");
            return "refused";
        }

        var startFiles = await host.RunAsync($"{setup}; /live files");
        var exitCodes = new List<int>();
        foreach (var script in scripts.TakeWhile(_ => exitCodes.TrueForAll(code => code == 0)))
            exitCodes.Add(await host.RunWithSshAsync(script));
        var plainRunning = await host.ListRunningAsync();
        var plainFiles = await host.RunAsync("/live files");
        var hasKeptAll = await host.RunAsync("systemctl stop store; /live lost /srv/live") == "";

        await host.RunAsync($"/live reset; {setup}");
        var changed = new Stack<int>();
        foreach (var (index, exitCode) in exitCodes.Index())
        {
            var result = await rig.RunAsync(index + 1);
            result.ExitCode.ShouldBe(exitCode, result.Detail);
            if (!rig.IsUnchanged)
                changed.Push(index + 1);
        }

        (await host.ListRunningAsync()).ShouldBe(plainRunning);
        (await host.RunAsync("/live files")).ShouldBe(plainFiles);
        var present = (await host.RunAsync("grep -rh ^record /srv/live || true")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var (outcome, detail) = await RollBackAsync(host, rig, changed, plainRunning);
        if (outcome == "failed" && setup == "true")
            detail.ShouldMention("running program ... /srv/live/data");
        if (outcome != "failed")
        {
            (await host.ListRunningAsync()).ShouldBe(LiveHost.AllUp);
            // A line that was appended among the store's records may stay.
            (await host.RunAsync("/live files | grep -vx /srv/live/data:note")).ShouldBe(startFiles);
        }

        var lost = (await host.RunAsync($"systemctl stop store; /live lost {LiveHost.EveryPlace}")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        (hasKeptAll ? lost : lost.Intersect(present)).ShouldBeEmpty();
        return outcome;
    }

    /// <summary>Accepts each conflict as an operator could, and checks the services whenever the run would pause or go on.</summary>
    private static async Task<(string Outcome, string? Detail)> RollBackAsync(LiveHost host, HostChangeRig rig, Stack<int> steps, string plainRunning)
    {
        var outcome = steps.Count == 0 ? "unchanged" : "restored";
        string? conflict = null;
        var conflictCount = 0;
        while (steps.TryPeek(out var number))
        {
            var result = await rig.RollBackAsync(number, conflict);
            LiveHost.AllUp.Split().Intersect(plainRunning.Split()).Except((await host.ListRunningAsync()).Split()).ShouldBeEmpty(result.Detail);
            conflict = result.Outputs.IsDefaultOrEmpty ? null : result.Outputs[0].Value;
            if (result.Outcome == StepOutcome.Succeeded)
                steps.Pop();
            else if (conflict is null || ++conflictCount > 6)
                return ("failed", result.Detail);
            else
                outcome = "restored after a conflict";
        }

        return (outcome, null);
    }
}
