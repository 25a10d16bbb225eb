using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

public sealed partial class LiveHostDifferentialTests
{
    // Only the user's own paths count, because Cavra's copies expire.
    private const string ListBusyTree = $"cd {BusyTreeGenerator.Root}; {{ find . -printf '%p %y %m %u:%g %l\\n'; grep -r '' .; }} | sort";

    [SshHostsFact]
    public async Task FilesChangeDuringApproval_AllThatPlainSshKeepsStaysAtItsPath()
    {
        var setting = ReadSetting(NightlyRun.IsActive ? "200:0" : "9:0");
        await using var host = new LiveHost();
        await using var rig = await host.CreateRigAsync(sandbox);
        await host.RunAsync("systemctl stop store");
        foreach (var seed in Enumerable.Range(setting[1], setting[0]))
        {
            var generator = new BusyTreeGenerator(new(seed));
            var kind = (BusyJobKind)(seed % 3);
            var scripts = generator.CreateSteps(kind).Select(text => text.Replace("@", BusyTreeGenerator.Root, StringComparison.Ordinal)).ToList();
            var disturbance = generator.CreateDisturbance();
            try
            {
                await CompareBusyAsync(host, rig, kind, scripts, disturbance);
            }
            catch (ShouldAssertException error)
            {
                _faults.Add($"seed {seed}, after '{disturbance}':\n{string.Join('\n', scripts)}\n{error.Message}\n{rig.Output}");
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(", ", _outcomes.CountBy(text => text)));
        Assert.True(_faults.IsEmpty, $"{_faults.Count} faults\n{string.Join("\n\n", _faults.Take(20))}");
    }

    [SshHostsFact]
    public async Task SignalBeforeAnotherChange_ProcessStartsDuringApproval_AsksAgainAndSignalsBoth()
    {
        const string Start = "systemd-run -q -p Type=exec sleep 86401";
        const string List = "pgrep -xf '[^ ]*sleep 86401'";
        await using var host = new LiveHost();
        await using var rig = await host.CreateRigAsync(sandbox);
        rig.Plan("root", "{command: \"pkill -9 -f 'sleep 86401' && touch /srv/next\", preview: auto, irreversible: true}").ShouldBeNull();
        await host.RunAsync(Start);
        await rig.RunAsync(1);
        await host.RunAsync(Start);

        (await rig.RunAsync(2)).Reason.ShouldBe(StepReason.DigestMismatch);

        (await host.RunAsync($"test ! -e /srv/next; {List} | wc -l")).ShouldBe("2");
        await rig.RunAsync(1);
        (await rig.RunAsync(2)).Detail.ShouldBeNull();
        await host.RunAsync($"test -e /srv/next; for id in $({List}); do timeout 60 tail -s 0.05 --pid=$id -f /dev/null; done");
    }

    private async Task CompareBusyAsync(LiveHost host, HostChangeRig rig, BusyJobKind kind, List<string> scripts, string disturbance)
    {
        var start = await host.RunAsync($"{BusyTreeGenerator.Setup}\n{disturbance}\n{ListBusyTree}");
        var exitCode = await host.RunWithSshAsync(string.Join(" && ", scripts));
        var plain = await host.RunAsync(ListBusyTree);

        rig.Plan("root", scripts.Select((script, index) => FormatBusyStep(script, hasPreview: index == 0))).ShouldBeNull();
        await host.RunAsync(BusyTreeGenerator.Setup);
        (await rig.RunAsync(1)).Detail.ShouldBeNull();
        var includesLateFiles = rig.Matches.Lists[0].Summary.Contains("includes the files that arrive", StringComparison.Ordinal);
        await host.RunAsync($"cd {BusyTreeGenerator.Root}\n{disturbance}");
        var result = await rig.RunAsync(2);
        var hasAskedAgain = result.Reason == StepReason.DigestMismatch;
        if (hasAskedAgain)
        {
            (await host.RunAsync(ListBusyTree)).ShouldBe(start);
            await rig.RunAsync(1);
            result = await rig.RunAsync(2);
        }

        if (scripts.Count > 1 && result.ExitCode == 0)
            result = await rig.RunAsync(3);
        var left = await host.RunAsync(ListBusyTree);
        _outcomes.Add($"{kind}, asked again: {hasAskedAgain}, equal: {left == plain}");

        var hasSpared = disturbance.Length > 0 && rig.Output.Contains("kept: ", StringComparison.Ordinal);

        // A spared file can make the next command fail, or take another place.
        if (kind != BusyJobKind.Dependent || !hasSpared)
            plain.Split('\n').Except(left.Split('\n')).ShouldBeEmpty();
        if (kind == BusyJobKind.Whole)
            hasAskedAgain.ShouldBe(disturbance.Contains(BusyTreeGenerator.Replacement, StringComparison.Ordinal));
        else if (!includesLateFiles)
            start.Split('\n').Where(line => line.Contains(":late ", StringComparison.Ordinal)).Except(left.Split('\n')).ShouldBeEmpty();
        if (kind != BusyJobKind.Whole)
            hasAskedAgain.ShouldBeFalse();
        if (kind != BusyJobKind.Whole && !includesLateFiles && hasSpared)
            return;
        left.ShouldBe(plain);
        result.ExitCode.ShouldBe(exitCode, result.Detail);
    }

    private static string FormatBusyStep(string script, bool hasPreview)
    {
        var command = JsonSerializer.Serialize($"#!/bin/bash\nset -eu\n{script}");
        return $"{{command: {command}, irreversible: true, {(hasPreview ? "preview: auto" : "")}}}";
    }
}
